package io.ostraka.sharding.shard;

import io.ostraka.core.bson.Decoding;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.core.placement.ShortestBound;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.layout.RecordCursor;
import io.ostraka.node.layout.ShardKeyIndex;
import io.ostraka.node.layout.StoredCollection;
import io.ostraka.node.view.Snapshot;
import io.ostraka.sharding.balancer.SplitPointFinder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.bson.BsonDocument;

/**
 * Where a range can be split: between keys that are read from the index in order. Documents are taken to be of the collection's mean
 * size, so that none need be read but those at the points.
 *
 * @param points new lower ends in order, all inside the range
 * @param entries how many documents the range holds, owned or not
 * @param bytes how much that is, by the mean
 * @param last the greatest key in the range, if it holds anything
 * @param beforeLast the point that would separate that key from the others
 * @param truncated whether the scan ended at the last point, so that the other fields describe only that much of the range
 * @param jumboKeys the keys whose documents alone exceed the chunk size
 */
record SplitPoints(
        List<BsonDocument> points,
        long entries,
        long bytes,
        Optional<BsonDocument> last,
        Optional<BsonDocument> beforeLast,
        boolean truncated,
        List<BsonDocument> jumboKeys) {
    /** Nothing to split. */
    static final SplitPoints NONE =
            new SplitPoints(List.of(), 0, 0, Optional.empty(), Optional.empty(), false, List.of());

    /** A large chunk is split in batches, so that its first parts can migrate while the rest is scanned. */
    private static final int MAX_POINTS = 100;

    private static final long MAX_HEAP_BYTES = 2 << 20;

    /** Counts the whole range, and finds no points. */
    static SplitPoints count(
            Snapshot snapshot, CollectionEntry entry, ShardKey key, KeyRange range, Operation operation) {
        return scan(snapshot, entry, key, range, Long.MAX_VALUE, Long.MAX_VALUE, 1, operation::checkAlive);
    }

    /** Returns the first key after about so many bytes, and after at least one document. Equal keys are never separated. */
    static Optional<BsonDocument> after(
            Snapshot snapshot, CollectionEntry entry, ShardKey key, KeyRange range, long bytes, Operation operation) {
        return scan(snapshot, entry, key, range, bytes, Long.MAX_VALUE, 1, operation::checkAlive).points.stream()
                .findFirst();
    }

    /**
     * Finds the points that cut a range into halves of the chunk size. The rest of a key that exceeds the chunk size alone is
     * neither read nor counted.
     */
    static SplitPoints ofChunk(
            Snapshot snapshot, CollectionEntry entry, ShardKey key, KeyRange range, long chunkBytes, Runnable onEntry) {
        return scan(snapshot, entry, key, range, chunkBytes / 2, chunkBytes, MAX_POINTS, onEntry);
    }

    private static SplitPoints scan(
            Snapshot snapshot,
            CollectionEntry entry,
            ShardKey key,
            KeyRange range,
            long partBytes,
            long maxKeyBytes,
            int maxPoints,
            Runnable onEntry) {
        Optional<ShardKeyIndex> index = snapshot.stored(entry).byShardKey(key);
        long documents = snapshot.totals(entry).documents();
        if (index.isEmpty() || documents == 0) {
            return NONE;
        }
        long mean = Math.max(1, snapshot.totals(entry).bytes() / documents);
        Scan scan =
                new Scan(snapshot.stored(entry), index.get(), key, Math.max(1, partBytes / mean), maxPoints, onEntry);
        scan.run(range, maxKeyBytes / mean);
        return new SplitPoints(
                scan.points(),
                scan.entries,
                scan.entries * mean,
                scan.lastKey(),
                scan.boundBeforeLastKey(),
                scan.isFull(),
                scan.jumboKeys);
    }

    /** The key in the middle of a range, by count; none if the range holds fewer than two keys. */
    static Optional<BsonDocument> median(
            Snapshot snapshot, CollectionEntry entry, ShardKey key, KeyRange range, Operation operation) {
        SplitPoints all = count(snapshot, entry, key, range, operation);
        Optional<ShardKeyIndex> index = snapshot.stored(entry).byShardKey(key);
        if (index.isEmpty() || all.entries < 2) {
            return Optional.empty();
        }
        Scan scan = new Scan(snapshot.stored(entry), index.get(), key, all.entries / 2, 1, operation::checkAlive);
        scan.run(range, Long.MAX_VALUE);
        if (!scan.points().isEmpty()) {
            return Optional.of(scan.points().getFirst());
        }
        // All keys from the middle on are equal, so split at that key if a lower one exists.
        return after(snapshot, entry, key, range, 1, operation).isEmpty() ? Optional.empty() : all.beforeLast;
    }

    /** Counts index entries and passes them to a {@link SplitPointFinder}. */
    private static final class Scan {
        private final Function<RecordId, Optional<BsonDocument>> boundOf;
        private final SplitPointFinder<byte[]> finder;

        private final ShardKeyIndex index;
        private final ShardKey key;
        private final int maxPoints;
        private final Runnable onEntry;
        private final List<BsonDocument> points = new ArrayList<>();
        private final List<BsonDocument> jumboKeys = new ArrayList<>();
        private long heapBytes;
        private long entries;
        private RecordId lastId;

        /** A record with the key before that of {@code lastId}. */
        private RecordId previousId;

        private byte[] lastPrefix;
        private byte[] partStart;
        private long entriesOfKey;

        Scan(
                StoredCollection collection,
                ShardKeyIndex index,
                ShardKey key,
                long perPart,
                int maxPoints,
                Runnable onEntry) {
            this.maxPoints = maxPoints;
            this.boundOf = id -> collection.get(id).map(key::boundOfStored);
            this.finder = new SplitPointFinder<>(perPart, Optional::of);

            this.index = index;
            this.key = key;
            this.onEntry = onEntry;
        }

        void run(KeyRange range, long maxEntriesOfKey) {
            Optional<byte[]> position = Optional.empty();
            while (!scanUntilJumboKey(range, position, maxEntriesOfKey)) {
                position = Optional.of(index.positionAfter(lastPrefix));
                lastKey().ifPresent(jumboKeys::add);
            }
        }

        /** Returns whether the range has ended or the batch of points is full. */
        private boolean scanUntilJumboKey(KeyRange range, Optional<byte[]> after, long maxEntriesOfKey) {
            try (RecordCursor records = index.scan(range, after)) {
                while (!isFull() && records.next()) {
                    visit(index.shardKeyAt(records), records.id());
                    if (!isFull() && entriesOfKey > maxEntriesOfKey) {
                        return false;
                    }
                }
                return true;
            }
        }

        private void visit(byte[] prefix, RecordId id) {
            onEntry.run();

            entriesOfKey = Arrays.equals(prefix, lastPrefix) ? entriesOfKey + 1 : 1;
            if (entriesOfKey == 1) {
                previousId = lastId;
            }
            lastPrefix = prefix;
            entries++;
            lastId = id;
            int before = finder.count();
            finder.add(prefix);
            if (entries == 1 || finder.count() > before) {
                startPart(boundBeforeLastKey().orElseThrow());
            }
        }

        /** An {@code _id} index with a collation can have another order than the shard key, and points must ascend. */
        private void startPart(BsonDocument bound) {
            byte[] encoded = key.bounds().encode(bound);
            if (partStart == null) {
                partStart = encoded;
            } else if (Arrays.compareUnsigned(encoded, partStart) > 0) {
                partStart = encoded;
                points.add(bound);
                heapBytes += Decoding.heapBytes(RawDocument.of(bound), false);
            }
        }

        List<BsonDocument> points() {
            return points;
        }

        boolean isFull() {
            // Two points show that a chunk is too large.
            return points.size() >= maxPoints || (points.size() > 1 && heapBytes >= MAX_HEAP_BYTES);
        }

        /** Returns the lower bound of a chunk that starts with the last key. */
        Optional<BsonDocument> boundBeforeLastKey() {
            Optional<BsonDocument> previous = Optional.ofNullable(previousId).flatMap(boundOf);
            return previous.isEmpty()
                    ? lastKey()
                    : lastKey().map(last -> ShortestBound.between(key, previous.get(), last));
        }

        Optional<BsonDocument> lastKey() {
            return Optional.ofNullable(lastId).flatMap(boundOf);
        }
    }
}
