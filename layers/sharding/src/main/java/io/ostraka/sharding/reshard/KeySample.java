package io.ostraka.sharding.reshard;

import io.ostraka.core.bson.Decoding;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.file.Volume;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.time.Ids;
import io.ostraka.node.apply.Totals;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.node.write.Indexer;
import io.ostraka.sharding.protocol.Replies.ReshardSampleReply;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardEstimateReply;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardEstimateRequest;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardSampleRequest;
import io.ostraka.sharding.shard.SupportingIndex;
import java.util.IntSummaryStatistics;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Samples a shard's documents to plan a resharding operation. A small collection is read completely. */
@NullMarked
public final class KeySample {

    private static final int ESTIMATE_SAMPLES = 2_000;
    /** An index entry holds the index and record IDs besides its key. */
    private static final int ENTRY_OVERHEAD_BYTES = 20;

    private final Snapshots snapshots;
    private final Indexer indexer;
    private final Ids random;
    private final Supplier<Volume> disk;
    private final OplogSpace oplog;

    public KeySample(Snapshots snapshots, Indexer indexer, Ids random, Supplier<Volume> disk, OplogSpace oplog) {
        this.oplog = oplog;
        this.snapshots = snapshots;
        this.indexer = indexer;
        this.random = random;
        this.disk = disk;
    }

    /** Returns {@code {documents, keys}}, from which the coordinator chooses chunk bounds. */
    BsonDocument keys(ReshardSampleRequest request) {
        BoundedSample<BsonDocument> keys = new BoundedSample<>(random);
        Totals totals = sample(request.namespace(), request.count(), (_, document) -> {
            BsonDocument key = request.key().boundOf(document);
            keys.add(key, Decoding.heapBytes(RawDocument.of(key), false));
        });
        return new ReshardSampleReply(totals.owned(), keys.values()).toBson();
    }

    ReshardEstimateReply sizes(ReshardEstimateRequest request) {
        snapshots.catalog().find(request.namespace()).ifPresent(collection -> {
            SupportingIndex rules =
                    new SupportingIndex(request.namespace(), request.key(), false, true, !request.convertsIndexes());
            rules.checkSplittable(collection);
            rules.checkCollation(collection, request.simpleCollation());
            var _ = rules.missing(Optional.of(collection), true);
        });
        BoundedSample<ReshardEstimateReply.Sample> samples = new BoundedSample<>(random);
        Totals totals = sample(request.namespace(), ESTIMATE_SAMPLES, (collection, document) -> {
            byte[] key = request.key().keyOf(document);
            IntSummaryStatistics entries = indexer.keys(collection, document).stream()
                    .flatMap(index -> index.keys().stream())
                    .mapToInt(entry -> entry.bytes().length + ENTRY_OVERHEAD_BYTES)
                    .summaryStatistics();
            // The new shard key may need an index of its own.
            entries.accept(key.length + ENTRY_OVERHEAD_BYTES);
            samples.add(
                    new ReshardEstimateReply.Sample(
                            new BsonBinary(key), document.size(), (int) entries.getSum(), (int) entries.getCount()),
                    key.length);
        });
        Volume space = disk.get();
        return new ReshardEstimateReply(
                space.freeBytes(),
                totals.owned(),
                totals.ownedBytes(),
                samples.values(),
                oplog.bytesPerSecond(),
                oplog.configuredBytes());
    }

    private Totals sample(Namespace namespace, int count, BiConsumer<CollectionEntry, RawDocument> consumer) {
        try (Snapshot snapshot = snapshots.open()) {
            CollectionEntry collection = snapshot.find(namespace).orElse(null);
            if (collection == null) {
                return Totals.ZERO;
            }
            snapshot.stored(collection).sampler().draw(count, random::random, document -> {
                boolean owned = Snapshot.owns(collection, document);
                if (owned) {
                    consumer.accept(collection, document);
                }
                return owned;
            });
            return snapshot.totals(collection);
        }
    }
}
