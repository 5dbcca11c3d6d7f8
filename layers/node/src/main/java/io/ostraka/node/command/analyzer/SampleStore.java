package io.ostraka.node.command.analyzer;

import io.ostraka.command.sampling.SampleBatch;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Ids;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.erasure.SampleExpiry;
import io.ostraka.node.index.IndexWriter;
import io.ostraka.node.layout.RecordCursor;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.write.AtomicWrite;
import io.ostraka.query.index.IndexDefinition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.bson.BsonBinary;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** Keeps sampled queries in {@code config.sampledQueries}, bounded in rate, bytes and age. Thread-safe. */
@NullMarked
public final class SampleStore {
    private static final Namespace SAMPLES = SampleExpiry.SAMPLES;
    private static final long MAX_BYTES = 32L << 20;

    private static final Duration SENDER_TIMEOUT = Duration.ofSeconds(2);
    private static final IndexDefinition EXPIRY = IndexDefinition.parse(
            RawDocument.of(BsonDocument.parse("{key: {expireAt: 1}, name: 'expireAt_1', expireAfterSeconds: 0}")));

    private record Sender(String namespace, long id) {}

    private record Traffic(long queries, long atNanos) {}

    private final Map<Sender, Traffic> traffic = new HashMap<>();

    private final AtomicWrite writer;
    private final IndexWriter indexes;
    private final Clock clock;
    private final Ids ids;

    public SampleStore(AtomicWrite writer, IndexWriter indexes, Clock clock, Ids ids) {
        this.writer = writer;
        this.indexes = indexes;
        this.clock = clock;
        this.ids = ids;
    }

    /** Creates the collection and its TTL index, if necessary. */
    void prepare(Operation operation) {
        var _ = indexes.create(
                SAMPLES,
                List.of(EXPIRY),
                Operation.ofProcess("createIndexes", SAMPLES.database(), operation.deadline()));
    }

    /** Stores the first samples of a batch, as many as the sender's share of the rate allows, and returns how many. */
    int add(SampleBatch batch, double samplesPerSecond, Operation operation) {
        double rate = samplesPerSecond * trafficShare(batch);
        long quota = (long) (rate + ids.fraction());
        // A burst gets no more samples than a quiet second, so each of them stands for more queries.
        double weight = batch.seen() / Math.min(rate, batch.samples().size());
        BsonDateTime expireAt = new BsonDateTime(clock.wallMillis() + SampleExpiry.LIFETIME.toMillis());
        List<RawDocument> documents = batch.samples().stream()
                .limit(quota)
                .map(sample -> new RawBuilder()
                        .put("_id", new BsonBinary(ids.uuid()))
                        .put("ns", batch.namespace())
                        .put("collectionUuid", batch.uuid())
                        .elements(sample)
                        .put("weight", weight)
                        .put("expireAt", expireAt)
                        .build())
                .toList();
        return documents.isEmpty()
                ? 0
                : writer.run(List.of(SAMPLES), List.of(), operation, write -> {
                    write.snapshot()
                            .find(SAMPLES)
                            .ifPresent(collection -> evictOldest(
                                    write,
                                    collection,
                                    documents.stream()
                                            .mapToLong(RawDocument::size)
                                            .sum()));
                    documents.forEach(document -> write.put(SAMPLES, document));
                    return documents.size();
                });
    }

    private synchronized double trafficShare(SampleBatch batch) {
        long now = clock.nanos();
        traffic.values().removeIf(last -> now - last.atNanos > SENDER_TIMEOUT.toNanos());
        traffic.put(new Sender(batch.namespace(), batch.sender()), new Traffic(batch.seen(), now));
        return (double) batch.seen()
                / traffic.entrySet().stream()
                        .filter(entry -> entry.getKey().namespace.equals(batch.namespace()))
                        .mapToLong(entry -> entry.getValue().queries)
                        .sum();
    }

    private static void evictOldest(AtomicWrite.Evaluation write, CollectionEntry collection, long addedBytes) {
        long excess = write.snapshot().totals(collection).bytes() + addedBytes - MAX_BYTES;
        try (RecordCursor rows = write.snapshot().stored(collection).scan()) {
            while (excess > 0 && rows.next()) {
                RawDocument oldest = rows.document();
                excess -= write.delete(SAMPLES, oldest.get("_id")) ? oldest.size() : 0;
            }
        }
    }

    static List<RawDocument> list(Snapshot snapshot, Optional<Namespace> namespace, Operation operation) {
        Optional<BsonString> wanted = namespace.map(name -> new BsonString(name.toString()));
        List<RawDocument> samples = new ArrayList<>();
        snapshot.find(SAMPLES).ifPresent(collection -> {
            try (RecordCursor rows = snapshot.stored(collection).scan()) {
                while (rows.next()) {
                    operation.checkAlive();
                    RawDocument sample = rows.document();
                    if (wanted.isEmpty() || wanted.get().equals(sample.get("ns"))) {
                        samples.add(sample);
                    }
                }
            }
        });
        return samples;
    }
}
