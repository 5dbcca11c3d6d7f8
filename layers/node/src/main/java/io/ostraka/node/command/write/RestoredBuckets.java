package io.ostraka.node.command.write;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.memory.HeapShare;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import org.bson.BsonObjectId;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * The buckets that a restore has most recently unpacked. MongoDB logs an insert into an open bucket as a change of its compressed
 * bytes, which the measurements alone cannot reproduce. Thread-safe.
 */
@NullMarked
final class RestoredBuckets {
    private static final long MAX_BYTES = 32 << 20;
    private static final int ENTRY_OVERHEAD_BYTES = 200;
    private static final int MAX_COMPLETE_SERIES = 10_000;

    /** A time series is named by its ident, because a repeated restore can give a new collection the same UUID. */
    private record Key(int series, BsonValue bucket) {}

    private final SequencedMap<Key, RawDocument> buckets = new LinkedHashMap<>();
    private final Set<Integer> complete = new HashSet<>();
    private long bytes;

    /** Records that a time series has no measurements, so that every later bucket is known until one is evicted. */
    synchronized void markEmpty(int series) {
        if (complete.size() == MAX_COMPLETE_SERIES) {
            complete.clear();
        }
        complete.add(series);
    }

    /** Whether a bucket that {@link #get} does not find was never restored. */
    synchronized boolean isComplete(int series) {
        return complete.contains(series);
    }

    synchronized Optional<RawDocument> get(int series, BsonValue id) {
        return Optional.ofNullable(buckets.get(new Key(series, id)));
    }

    synchronized void put(int series, RawDocument bucket) {
        if (!(bucket.get("_id") instanceof BsonObjectId id)) {
            return;
        }
        remove(series, id);
        // The copy does not keep the request's buffer alive.
        buckets.put(new Key(series, id), RawDocument.of(bucket.toByteArray().clone()));
        bytes += bucket.size() + ENTRY_OVERHEAD_BYTES;
        while (bytes > HeapShare.scaled(MAX_BYTES) && buckets.size() > 1) {
            Key oldest = buckets.firstEntry().getKey();
            complete.remove(oldest.series);
            remove(oldest.series, oldest.bucket);
        }
    }

    synchronized void remove(int series, BsonValue id) {
        RawDocument removed = buckets.remove(new Key(series, id));
        if (removed != null) {
            bytes -= removed.size() + ENTRY_OVERHEAD_BYTES;
        }
    }
}
