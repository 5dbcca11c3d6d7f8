package io.ostraka.lab.cli;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.bson.ValueOrder;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import org.bson.BsonBinary;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonObjectId;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.bson.Document;
import org.bson.types.ObjectId;

/** A seeded application whose whole history is known. The lab gets a shuffled sample and part of the log. */
final class GeneratedApplication {
    enum IdScheme {
        OBJECT_ID,
        OBJECT_ID_TEXT,
        UUID_4,
        UUID_7,
        UUID_7_TEXT,
        UUID_1,
        ULID,
        COUNTER,
        PREFIXED_COUNTER,
        SNOWFLAKE,
        RANDOM_HEX
    }

    enum Skew {
        NONE,
        ZIPF,
        DOMINANT,
        NEWCOMER,
        GROWING
    }

    enum Kind {
        INSERT(),
        BY_ID("_id"),
        BY_TENANT("tenant"),
        BY_TENANT_AND_ID("tenant", "_id"),
        BY_USER("user"),
        BY_NUMBER("number"),
        JOIN("parent"),
        SAVE("_id"),
        REASSIGN("_id");

        private final String fields;

        Kind(String... fields) {
            this.fields = String.join(" ", fields);
        }

        List<String> fields() {
            return List.of(fields.split(" ", -1));
        }
    }

    /** An operation, the document as it was before, and the command. */
    record Step(Kind kind, RawDocument document, BsonDocument command) {}

    private static final int DOCUMENTS = 20_000;
    private static final int REPLAYED_INSERTS = 1_200;
    private static final int SAMPLED_DOCUMENTS = 6_000;
    private static final int LOGGED_STEPS = 1_500;
    private static final long START_MILLIS = 1_700_000_000_000L;

    final int shards;
    final List<RawDocument> initial;
    final List<Step> steps = new ArrayList<>();

    private final SplittableRandom random;
    private final IdScheme ids;
    private final Skew skew;
    private final int tenants;
    private final int imported;
    private final boolean namedTenants;
    private final boolean logsInserts;
    private final boolean readsRecent;
    private final String timeField;
    private final double insertShare;
    private final List<Kind> mix = new ArrayList<>();
    private final List<BsonDocument> documents = new ArrayList<>();
    private final List<BsonValue> parents = new ArrayList<>();

    GeneratedApplication(long seed) {
        random = new SplittableRandom(seed);
        shards = pick(List.of(3, 4, 6, 8));
        ids = pick(List.of(IdScheme.values()));
        skew = pick(List.of(Skew.values()));
        tenants = pick(List.of(40, 300, 2_000));
        imported = pick(List.of(0, 0, 0, DOCUMENTS * 6 / 10, DOCUMENTS * 9 / 10));
        namedTenants = random.nextBoolean();
        logsInserts = random.nextInt(4) > 0;
        readsRecent = random.nextBoolean();
        timeField = pick(List.of("createdAt", "placed", ""));
        insertShare = random.nextDouble(0.1, 0.6);
        for (int weight : List.of(random.nextInt(6, 20), random.nextInt(6), random.nextInt(3))) {
            mix.addAll(Collections.nCopies(
                    weight,
                    pick(List.of(
                            Kind.BY_ID,
                            Kind.BY_TENANT,
                            Kind.BY_TENANT,
                            Kind.BY_TENANT_AND_ID,
                            Kind.BY_USER,
                            Kind.BY_NUMBER,
                            Kind.JOIN))));
        }
        mix.addAll(Collections.nCopies(random.nextInt(5), pick(List.of(Kind.SAVE, Kind.SAVE, Kind.REASSIGN))));
        while (documents.size() < DOCUMENTS - REPLAYED_INSERTS) {
            documents.add(nextDocument());
        }
        importOldest();
        initial = documents.stream().map(RawDocument::of).toList();
        while (documents.size() < DOCUMENTS) {
            steps.add(random.nextDouble() < insertShare ? insert() : query(pick(mix)));
        }
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    /** Inserts accelerate, so that the first half of the documents takes 70% of the year. */
    private static long millis(int position) {
        return START_MILLIS
                + (long) (Math.sqrt((double) position / DOCUMENTS)
                        * Duration.ofDays(365).toMillis());
    }

    /** Reloads the oldest documents within minutes, sorted by tenant and with new IDs. */
    private void importOldest() {
        documents.subList(0, imported).sort(Comparator.comparing(document -> document.get("tenant"), ValueOrder.ORDER));
        for (int i = 0; i < imported; i++) {
            documents.get(i).put("_id", id(i, millis(imported) - 10L * (imported - i)));
        }
    }

    private BsonDocument nextDocument() {
        int position = documents.size();
        if (position % 4 == 0) {
            parents.add(id(position / 4, millis(position)));
        }
        int tenant = tenant((double) position / DOCUMENTS);
        BsonDocument document = new BsonDocument("_id", id(position, millis(position)))
                .append(
                        "tenant",
                        namedTenants
                                ? new BsonString("org-" + Integer.toString(tenant * 7_919 % 10_007, 36))
                                : new BsonInt32(tenant))
                .append("user", new BsonInt32(random.nextInt(30_000)))
                .append("parent", parents.getLast())
                .append("number", new BsonString("N" + (100_000 + position)))
                .append("title", title());
        return timeField.isEmpty() ? document : document.append(timeField, new BsonDateTime(millis(position)));
    }

    private BsonString title() {
        return new BsonString(
                pick(List.of("red", "green", "blue", "plain")) + " " + pick(List.of("cup", "jar", "vase", "tile")));
    }

    private int tenant(double age) {
        return switch (skew) {
            case NONE -> random.nextInt(tenants);
            case ZIPF -> (int) Math.pow(tenants, random.nextDouble());
            case DOMINANT -> random.nextDouble() < 0.55 ? 7 : random.nextInt(tenants);
            case NEWCOMER -> age > 0.9 && random.nextDouble() < 0.8 ? tenants : random.nextInt(tenants);
            case GROWING -> random.nextInt(1 + (int) (tenants * Math.sqrt(age)));
        };
    }

    private BsonValue id(int position, long millis) {
        long low = (random.nextLong() >>> 2) | Long.MIN_VALUE;
        ObjectId objectId = new ObjectId(ByteBuffer.allocate(12)
                .putInt((int) (millis / 1_000))
                .putLong(position)
                .array());
        UUID seven = new UUID((millis << 16) | 0x7000 | random.nextInt(0x1000), low);
        long ticks = (millis + 12_219_292_800_000L) * 10_000;
        return switch (ids) {
            case OBJECT_ID -> new BsonObjectId(objectId);
            case OBJECT_ID_TEXT -> new BsonString(objectId.toHexString());
            case UUID_4 -> new BsonBinary(new UUID((random.nextLong() & ~0xf000L) | 0x4000, low));
            case UUID_7 -> new BsonBinary(seven);
            case UUID_7_TEXT -> new BsonString(seven.toString());
            case UUID_1 ->
                new BsonBinary(new UUID((ticks << 32) | ((ticks >>> 16) & 0xffff0000L) | 0x1000 | (ticks >>> 48), low));
            case ULID -> new BsonString(base32(millis, 10) + base32(low, 8) + base32(random.nextLong(), 8));
            case COUNTER -> new BsonInt32(position);
            case PREFIXED_COUNTER -> new BsonString("item_" + (1_000_000 + position));
            case SNOWFLAKE -> new BsonInt64(((millis - 1_288_834_974_657L) << 22) | position);
            case RANDOM_HEX -> new BsonString(HexFormat.of().toHexDigits(random.nextLong()));
        };
    }

    private static String base32(long value, int digits) {
        return digits == 0
                ? ""
                : base32(value >>> 5, digits - 1) + "0123456789ABCDEFGHJKMNPQRSTVWXYZ".charAt((int) (value & 31));
    }

    private Step insert() {
        documents.add(nextDocument());
        return new Step(
                Kind.INSERT,
                RawDocument.of(documents.getLast()),
                new Document("insert", "items")
                        .append("documents", List.of(documents.getLast()))
                        .toBsonDocument());
    }

    private Step query(Kind kind) {
        int position = documents.size()
                - 1
                - random.nextInt(readsRecent && random.nextBoolean() ? DOCUMENTS / 20 : documents.size());
        BsonDocument document = documents.get(position);
        BsonDocument filter = new BsonDocument();
        kind.fields().forEach(field -> filter.put(field, document.get(field)));
        Document command = switch (kind) {
            case JOIN ->
                new Document("aggregate", "parents")
                        .append("cursor", new Document())
                        .append(
                                "pipeline",
                                List.of(
                                        new Document("$match", new Document("_id", document.get("parent"))),
                                        Document.parse(
                                                "{$lookup: {from: 'items', localField: '_id', foreignField: 'parent', as: 'items'}}")));
            case SAVE -> update(position, filter, document.clone().append("title", title()));
            case REASSIGN -> update(position, filter, new BsonDocument("user", new BsonInt32(random.nextInt(30_000))));
            default -> new Document("find", "items").append("filter", filter).append("limit", 5);
        };
        return new Step(kind, RawDocument.of(document), command.toBsonDocument());
    }

    private Document update(int position, BsonDocument filter, BsonDocument values) {
        values.remove("_id");
        documents.set(position, documents.get(position).clone());
        documents.get(position).putAll(values);
        return new Document("update", "items")
                .append("updates", List.of(new Document("q", filter).append("u", new Document("$set", values))));
    }

    List<BsonDocument> parents() {
        return parents.stream().map(id -> new BsonDocument("_id", id)).toList();
    }

    /** Runs the lab, and returns its candidates, best first. */
    List<Document> rank(Path directory) throws IOException {
        List<BsonDocument> sample = new ArrayList<>(documents);
        Collections.shuffle(sample, random);
        Path export = Files.write(
                directory.resolve("items.json"),
                sample.stream()
                        .limit(SAMPLED_DOCUMENTS)
                        .map(BsonDocument::toJson)
                        .toList());
        Path log = Files.write(
                directory.resolve("app.log"),
                steps.stream()
                        .filter(step -> random.nextInt(steps.size()) < LOGGED_STEPS
                                && (logsInserts || step.kind != Kind.INSERT))
                        .map(step -> step.command.toJson())
                        .toList());
        // Neither the replay nor the measurement counts the entries that Ostraka writes for chosen _ids.
        return LabRun.of("--json", "--target=mongodb", "--documents", export, "--queries", log, "--shards", shards)
                .json()
                .getList("candidates", Document.class);
    }

    @Override
    public String toString() {
        return String.format(
                Locale.ROOT,
                "%d shards, %s, %d tenants %s, %d imported, time '%s', inserts %.2f%s, %s",
                shards,
                ids,
                tenants,
                skew,
                imported,
                timeField,
                insertShare,
                logsInserts ? "" : " unlogged",
                new TreeMap<>(mix.stream().collect(Collectors.groupingBy(kind -> kind, Collectors.counting()))));
    }
}
