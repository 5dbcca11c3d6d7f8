package io.ostraka.acceptance.combination;

import static io.ostraka.acceptance.combination.Json.brief;

import io.ostraka.core.bson.RawDocument;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.bson.BsonArray;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.BsonDouble;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonNull;
import org.bson.BsonString;

/** Draws and compares documents. Each has a field for every kind of index, and is a valid measurement. */
final class Documents {
    static final int DIGITS = 10;
    static final int TAGS = 12;
    static final String UNIQUE_PREFIX = "uniq-";
    static final long DAY_MILLIS = 86_400_000;

    private static final long FIRST_DAY_MILLIS =
            Instant.parse("2025-01-01T00:00:00Z").toEpochMilli();
    private static final List<String> GROUPS = List.of("ant", "Ant", "bee", "BEE", "cat", "dog", "eel", "fox");
    private static final List<String> WORDS = List.of("amber", "birch", "cedar", "delta", "flint", "grove");

    /** The oplog stores updates of larger documents as deltas, and a time series leaves them unsealed. */
    private static final int LARGE_PADDING_BYTES = 17_000;

    private static final int MAX_REPORTED = 5;

    private Documents() {}

    /** Returns the fields that never change and that no two documents share. */
    static BsonDocument identity(int id) {
        return new BsonDocument("_id", new BsonInt32(id)).append("u", new BsonString(UNIQUE_PREFIX + id));
    }

    static BsonDocument draw(int id, Model model, Random random) {
        BsonDocument document = identity(id);
        putKey(document, model.scale(), random);
        BsonArray point = new BsonArray(List.of(digit(random), digit(random)));
        long time = dayMillis(model.firstDay() + random.nextInt(DIGITS)) + id % 3_600 * 1_000L;
        document.append("t", new BsonDateTime(time))
                .append("g", new BsonString(group(random)))
                .append("n", digit(random))
                .append(
                        "tags",
                        Json.array(random.ints(random.nextInt(4), 0, TAGS)
                                .mapToObj(BsonInt32::new)
                                .toList()))
                .append("nested", new BsonDocument("x", digit(random)))
                .append("text", new BsonString(word(random) + " " + word(random)))
                .append("place", new BsonDocument("type", new BsonString("Point")).append("coordinates", point))
                .append("point", point);
        if (random.nextInt(8) == 0) {
            document.put("optional", digit(random));
        }
        boolean large = model.scale().equals(Setup.Scale.SMALL) && random.nextInt(30) == 0;
        byte[] padding = new byte[(large ? LARGE_PADDING_BYTES : model.scale().paddingBytes()) / 4 * 3];
        random.nextBytes(padding);
        return document.append("pad", new BsonString(Base64.getEncoder().encodeToString(padding)));
    }

    /** Sets {@code k}, mostly to an int, but also to an equal number of another type or to null, or leaves it missing. */
    static void putKey(BsonDocument document, Setup.Scale scale, Random random) {
        int key = random.nextInt(scale.keys());
        switch (random.nextInt(40)) {
            case 0 -> document.remove("k");
            case 1 -> document.put("k", BsonNull.VALUE);
            case 2 -> document.put("k", new BsonInt64(key));
            case 3 -> document.put("k", new BsonDouble(key));
            default -> document.put("k", new BsonInt32(key));
        }
    }

    private static BsonInt32 digit(Random random) {
        return new BsonInt32(random.nextInt(DIGITS));
    }

    static String group(Random random) {
        return GROUPS.get(random.nextInt(GROUPS.size()));
    }

    static String word(Random random) {
        return WORDS.get(random.nextInt(WORDS.size()));
    }

    /** Returns the start of a day. The times of documents lie in its first hour. */
    static long dayMillis(int day) {
        return FIRST_DAY_MILLIS + day * DAY_MILLIS;
    }

    static int id(BsonDocument document) {
        return integer(document, "_id");
    }

    static int integer(BsonDocument document, String field) {
        return document.getNumber(field).intValue();
    }

    static long time(BsonDocument document) {
        return document.getDateTime("t").getValue();
    }

    static long bytes(Collection<BsonDocument> documents) {
        return documents.stream()
                .mapToLong(document -> RawDocument.of(document).size())
                .sum();
    }

    /** Fails unless a reader returned each expected document once, in any order. */
    static void assertSame(Object reader, Collection<BsonDocument> actual, Collection<BsonDocument> expected) {
        Map<Integer, BsonDocument> remaining = new HashMap<>();
        expected.forEach(document -> remaining.put(id(document), document));
        List<String> differences = new ArrayList<>();
        for (BsonDocument document : actual) {
            BsonDocument wanted = remaining.remove(id(document));
            if (!document.equals(wanted) && differences.size() < MAX_REPORTED) {
                differences.add(
                        wanted == null
                                ? "unexpected or repeated: " + brief(document)
                                : "found " + brief(document) + " instead of " + brief(wanted));
            }
        }
        remaining.values().stream().limit(MAX_REPORTED).forEach(lost -> differences.add("missing: " + brief(lost)));
        if (!differences.isEmpty()) {
            throw new AssertionError(reader + " returned " + actual.size() + " documents, and the model has "
                    + expected.size() + "\n  " + String.join("\n  ", differences));
        }
    }
}
