package io.ostraka.query.analysis;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.path.FieldPath;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.run.RunContext;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonDouble;
import org.bson.BsonInt64;
import org.bson.BsonNull;
import org.jspecify.annotations.NullMarked;

/** Builds the reply of {@code analyzeShardKey} from a collection's documents and sampled queries. */
@NullMarked
public final class ShardKeyAnalyzer {
    private static final int RANGES = 100;
    private static final int SPLIT_SAMPLE = 10_000;
    private static final int MAX_SPLIT_KEY_BYTES = 1_024;

    private final ShardKey key;
    private final List<FieldPath> paths;
    private final KeySummary summary;
    private final Function<List<RawDocument>, DocumentStream> collection;
    private final RunContext context;

    /** Creates an analyzer that reads documents by passing a pipeline to {@code collection}. */
    public ShardKeyAnalyzer(
            ShardKey key,
            KeySummary summary,
            Function<List<RawDocument>, DocumentStream> collection,
            RunContext context) {
        this.key = key;
        this.paths = key.fields().stream().map(FieldPath::of).toList();
        this.summary = summary;
        this.collection = collection;
        this.context = context;
    }

    /**
     * Computes the requested metrics.
     *
     * @param sampleSize the number of documents for the key characteristics, if they are requested
     * @param queries the sampled queries, if the read and write distributions are requested
     */
    public BsonDocument analyze(Optional<Long> sampleSize, Optional<List<RawDocument>> queries) {
        BsonDocument reply = new BsonDocument();
        if (sampleSize.isPresent()) {
            if (summary.documents() == 0) {
                throw ErrorCode.ILLEGAL_OPERATION.because(
                        "Cannot analyze the characteristics of a shard key for an empty collection");
            }
            if (summary.monotonicity().isPresent()) {
                reply.put(
                        "keyCharacteristics",
                        characteristics(sampleSize.get())
                                .append("monotonicity", summary.monotonicity().get()));
            } else if (queries.isEmpty()) {
                // An array explains the lack of a usable index, so it is the better error.
                sample(1, 1, _ -> {});
                throw ErrorCode.ILLEGAL_OPERATION.because(
                        "Cannot analyze the characteristics of a shard key that does not have a supporting index");
            }
        }
        if (queries.isPresent()) {
            QueryDistribution distribution = new QueryDistribution(key, splitPoints(), summary.collation(), context);
            queries.get().stream()
                    .filter(query -> summary.uuid().equals(query.get("collectionUuid")))
                    .forEach(distribution::add);
            reply.putAll(distribution.toBson());
        }
        return reply;
    }

    private BsonDocument characteristics(long sampleSize) {
        BsonDocument section = new BsonDocument("numDocsTotal", new BsonInt64(summary.documents()));
        summary.orphans().ifPresent(orphans -> section.put("numOrphanDocs", new BsonInt64(orphans)));
        section.put("avgDocSizeBytes", new BsonInt64(summary.bytes() / summary.documents()));
        try (KeyFrequencies frequencies = new KeyFrequencies(context)) {
            sample((double) sampleSize / summary.documents(), sampleSize, document -> {
                RawBuilder value = new RawBuilder(64);
                for (FieldPath path : paths) {
                    RawCursor field = path.find(document);
                    value.put(path.text(), field == null ? BsonNull.VALUE : field.value());
                }
                frequencies.add(value.build());
            });
            section.append("numDocsSampled", new BsonInt64(frequencies.count()))
                    .append("isUnique", BsonBoolean.valueOf(summary.unique()))
                    .putAll(frequencies.finish());
        }
        return section;
    }

    /** Returns the bounds between ranges that hold about the same number of documents. */
    private List<byte[]> splitPoints() {
        Map<byte[], Integer> counts = new TreeMap<>(Arrays::compareUnsigned);
        sample((double) SPLIT_SAMPLE / summary.documents(), 2L * SPLIT_SAMPLE, document -> {
            byte[] bound = key.bounds().encode(key.boundOf(document));
            counts.merge(Arrays.copyOf(bound, Math.min(bound.length, MAX_SPLIT_KEY_BYTES)), 1, Integer::sum);
        });
        if (counts.size() < RANGES) {
            throw ErrorCode.location(
                    4952606,
                    "Failed to find split points that partition the data into %d chunks: the sample has only %d distinct values of %s. Use readWriteDistribution: false to see the key's characteristics.",
                    RANGES,
                    counts.size(),
                    key);
        }
        List<byte[]> points = new ArrayList<>();
        int documentsLeft = counts.values().stream().mapToInt(Integer::intValue).sum();
        int valuesLeft = counts.size();
        int inRange = 0;
        for (Map.Entry<byte[], Integer> value : counts.entrySet()) {
            int rangesLeft = RANGES - points.size();
            if (inRange * rangesLeft >= documentsLeft || valuesLeft < rangesLeft) {
                points.add(value.getKey());
                documentsLeft -= inRange;
                inRange = 0;
            }
            inRange += value.getValue();
            valuesLeft--;
        }
        return points;
    }

    private void sample(double rate, long limit, Consumer<RawDocument> visitor) {
        BsonDocument projection = new BsonDocument();
        key.fields().forEach(field -> projection.put(field, BsonBoolean.TRUE));
        List<RawDocument> pipeline = Stream.of(
                        new BsonDocument("$match", new BsonDocument("$sampleRate", new BsonDouble(Math.min(1, rate)))),
                        new BsonDocument("$limit", new BsonInt64(limit)),
                        new BsonDocument("$project", projection))
                .map(RawDocument::of)
                .toList();
        try (DocumentStream documents = collection.apply(pipeline)) {
            for (RawDocument document = documents.next(); document != null; document = documents.next()) {
                context.interruption().check();
                rejectArrays(document);
                visitor.accept(document);
            }
        }
    }

    private void rejectArrays(RawDocument document) {
        for (FieldPath path : paths) {
            RawCursor field = document.find(path.first());
            for (int part = 1; field != null && field.isDocument() && part < path.length(); part++) {
                field = field.document().find(path.part(part));
            }
            if (field != null && field.isArray()) {
                throw ErrorCode.BAD_VALUE.because("The shard key contains an array field '%s'", path.text());
            }
        }
    }
}
