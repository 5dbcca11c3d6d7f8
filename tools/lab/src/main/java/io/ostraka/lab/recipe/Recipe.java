package io.ostraka.lab.recipe;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.path.FieldPath;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.lab.input.Diagnostics;
import io.ostraka.lab.input.DocumentSampler;
import io.ostraka.lab.input.NamespaceSelector;
import io.ostraka.lab.input.QuerySampler;
import io.ostraka.lab.model.CollectionInfo;
import io.ostraka.lab.model.Dataset;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.Document;
import org.bson.types.ObjectId;
import org.jspecify.annotations.NullMarked;

/** A generated application: its documents, its queries, and the keys that people usually consider for it. */
@NullMarked
public enum Recipe {
    ORDERS("shop.orders", "customerId", "{customerId: 1, orderId: 1}", "{orderId: 1}"),
    SENSORS("iot.readings", "deviceId", "{deviceId: 'hashed', timestamp: 1}", "{timestamp: 1}"),
    LOGS("ops.logs", "server", "{server: 1, application: 1, time: 1}", "{time: 1}", "{server: 1}"),
    PHOTOS("media.photos", "", "{_id: 1}", "{checksum: 1}"),
    TENANTS(
            "saas.tasks",
            "projectId",
            "{projectId: 1, _id: 1}",
            "{projectId: 'hashed', _id: 1}",
            "{_id: 'hashed'}",
            "{_id: 1}"),
    HOTSPOTS("web.events", "", "{region: 1, _id: 1}", "{_id: 1}", "{region: 1}"),
    GRIDFS("media.fs.chunks", "files_id", "{files_id: 'hashed'}", "{files_id: 1, n: 1}");

    private static final int DOCUMENTS = 40_000;
    private static final int DOCUMENTS_PER_QUERY = 10;
    private static final int CHUNKS_PER_FILE = 4;
    private static final Instant START = Instant.parse("2025-01-01T00:00:00Z");
    private static final Duration INTERVAL = Duration.ofMinutes(10);

    private final String namespace;
    private final String tenant;

    @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable.
    private final List<String> keys;

    Recipe(String namespace, String tenant, String... keys) {
        this.namespace = namespace;
        this.tenant = tenant;
        this.keys = List.of(keys);
    }

    public List<ShardKey> keys() {
        return keys.stream().map(key -> ShardKey.parse(BsonDocument.parse(key))).toList();
    }

    public Optional<FieldPath> tenant() {
        return tenant.isEmpty() ? Optional.empty() : Optional.of(FieldPath.of(tenant));
    }

    /** Generates the data and passes it through the samplers that real input uses. */
    public Dataset generate(int sampleSize, Diagnostics diagnostics) {
        Namespace name = Namespace.parse(namespace);
        DocumentSampler documents = new DocumentSampler(sampleSize);
        QuerySampler queries = new QuerySampler(new NamespaceSelector(name, true), diagnostics);
        SplittableRandom random = new SplittableRandom(7);
        for (int i = 0; i < DOCUMENTS; i++) {
            Document document = document(i, random);
            documents.add(RawDocument.of(document.toBsonDocument()));
            if (i % DOCUMENTS_PER_QUERY == 0) {
                queries.add(query(document, random.nextInt(100)).toBsonDocument());
            }
        }
        if (this == PHOTOS) {
            diagnostics.note(
                    "The month prefix in _id keeps the index working set small, but it needs each month to be split and distributed in advance. The lab does not simulate that; examples/photos.js shows it.");
        }
        BsonDocument index =
                BsonDocument.parse(this == GRIDFS ? "{key: {files_id: 1, n: 1}, unique: true}" : "{key: {_id: 1}}");
        return diagnostics.dataset(
                new CollectionInfo(name, List.of(index), new BsonDocument(), Optional.empty(), false, List.of(), false),
                documents.finish(namespace, DOCUMENTS, true),
                queries);
    }

    private Document document(int number, SplittableRandom random) {
        Date time = Date.from(time(number));
        Document document = new Document("_id", objectId(number));
        return switch (this) {
            case ORDERS ->
                document.append("customerId", skewed(random, 1_500))
                        .append("orderId", number)
                        .append("total", random.nextInt(50_000) / 100.0)
                        .append("items", List.of(random.nextInt(900)));
            // Devices are numbered as they are installed, and the oldest are retired.
            case SENSORS ->
                document.append("deviceId", number / 40 + random.nextInt(500))
                        .append("timestamp", time)
                        .append("value", random.nextGaussian());
            case LOGS ->
                document.append("server", "web" + random.nextInt(24))
                        .append("application", "app" + random.nextInt(10))
                        .append("time", time)
                        .append("level", random.nextInt(20) == 0 ? "error" : "info");
            case PHOTOS -> {
                String checksum = HexFormat.of().toHexDigits(random.nextLong());
                yield document.append("_id", time(number).toString().substring(0, 8) + checksum)
                        .append("checksum", checksum)
                        .append("createdAt", time);
            }
            case TENANTS ->
                document.append("projectId", skewed(random, 600))
                        .append("status", random.nextBoolean() ? "open" : "done")
                        .append("labels", List.of("bug"));
            case HOTSPOTS ->
                document.append("region", "region" + random.nextInt(48)).append("duration", random.nextDouble());
            case GRIDFS ->
                document.append("files_id", objectId(number / CHUNKS_PER_FILE))
                        .append("n", number % CHUNKS_PER_FILE)
                        .append("data", new byte[256]);
        };
    }

    private Document query(Document document, int percentile) {
        return switch (this) {
            case ORDERS ->
                percentile < 60
                        ? find(equal(document, "customerId"), "orderId")
                        : find(percentile < 95 ? equal(document, "customerId", "orderId") : equal(document, "orderId"));
            case SENSORS ->
                find(
                        equal(document, "deviceId")
                                .append("timestamp", new Document("$gte", document.get("timestamp"))),
                        "timestamp");
            case LOGS ->
                find(
                        (percentile < 80 ? equal(document, "server", "application") : equal(document, "server"))
                                .append("time", new Document("$gte", document.get("time"))),
                        "time");
            case PHOTOS -> find(equal(document, "_id"));
            case TENANTS ->
                percentile < 70
                        ? find(equal(document, "projectId"), "_id")
                        : new Document(
                                        "findAndModify",
                                        Namespace.parse(namespace).collection())
                                .append("query", equal(document, "projectId", "_id"))
                                .append("update", Document.parse("{$set: {status: 'done'}}"));
            case HOTSPOTS -> find(equal(document, "region"), "_id");
            case GRIDFS -> find(equal(document, "files_id"), "n");
        };
    }

    private Document find(Document filter) {
        return new Document("find", Namespace.parse(namespace).collection()).append("filter", filter);
    }

    private Document find(Document filter, String sort) {
        return find(filter).append("sort", new Document(sort, 1));
    }

    private static Document equal(Document document, String... fields) {
        Document filter = new Document();
        Stream.of(fields).forEach(field -> filter.append(field, document.get(field)));
        return filter;
    }

    private static int skewed(SplittableRandom random, int values) {
        return (int) (Math.pow(random.nextDouble(), 2) * values);
    }

    private static Instant time(int number) {
        return START.plus(INTERVAL.multipliedBy(number));
    }

    private static ObjectId objectId(int number) {
        return new ObjectId(ByteBuffer.allocate(12)
                .putInt((int) time(number).getEpochSecond())
                .putLong(number)
                .array());
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
