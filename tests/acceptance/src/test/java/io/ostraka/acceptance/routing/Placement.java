package io.ostraka.acceptance.routing;

import java.util.List;
import java.util.stream.IntStream;
import org.bson.BsonDocument;

/**
 * How a collection is distributed. Its documents are numbered 0, 10, ... 90. A ranged key puts those below 30 on the
 * first shard, those from 60 on the third, and the others on the second.
 */
enum Placement {
    RANGED("k", "{k: 1}", "{k: %s}"),
    HASHED("k", "{k: 'hashed'}", ""),
    ID("_id", "{_id: 1}", "{_id: %s}"),
    HASHED_ID("_id", "{_id: 'hashed'}", ""),
    COMPOUND("k", "{g: 1, k: 1}", "{g: @group, k: %s}"),
    COMPOUND_WITH_ID("k", "{k: 1, _id: 1}", "{k: %s, _id: MinKey}"),
    HASHED_SUFFIX("k", "{k: 1, g: 'hashed'}", "{k: %s, g: MinKey}"),
    NESTED("o.k", "{'o.k': 1}", "{'o.k': %s}"),
    REFERENCE("o.$id", "{'o.$id': 1}", "{'o.$id': %s}"),
    /** The key's values are embedded documents. */
    DOCUMENT("k", "{k: 1}", "{k: %s}"),
    STRING("k", "{k: 1}", "{k: %s}"),
    /** A string key in a collection whose default collation ignores case. */
    COLLATED("k", "{k: 1}", "{k: %s}"),
    /** The field {@code u} has a global index. */
    GLOBAL_INDEX("k", "{k: 1}", "{k: %s}"),
    UNSHARDED("k", "", ""),
    /** Unsharded, and not on the database's primary shard. */
    MOVED("k", "", "");

    static final String IGNORE_CASE = "{locale: 'en', strength: 2}";
    static final int WITHOUT_KEY = 90;
    /** Numbers that no document has, in the ranges of the first and the third shard. */
    static final int LOW = 5;

    static final int HIGH = 75;

    /** The shard key's field that has another value in each document. */
    final String field;

    final String key;
    private final String bound;

    Placement(String field, String key, String bound) {
        this.field = field;
        this.key = key;
        this.bound = bound;
    }

    boolean isSharded() {
        return !key.isEmpty();
    }

    boolean isRanged() {
        return !bound.isEmpty();
    }

    boolean isId() {
        return field.equals("_id");
    }

    /** Returns the lower bound of a chunk that starts at a document. */
    String bound(int number) {
        return bound.replace("%s", value(number)).replace("@group", "" + group(number));
    }

    static int id(int number) {
        return 100 + number;
    }

    static int group(int number) {
        return number / 50;
    }

    static String name(int number) {
        return "u" + number / 10 + number % 10;
    }

    /** Returns the value of {@link #field}, as JSON. */
    String value(int number) {
        if (isId()) {
            return "" + id(number);
        }
        if (number == WITHOUT_KEY) {
            return "null";
        }
        return switch (this) {
            case STRING, COLLATED -> "'k" + number / 10 + number % 10 + "'";
            case DOCUMENT -> "{d: " + number + "}";
            default -> "" + number;
        };
    }

    /** Returns the fields that give a document the shard key value of a number. */
    String keyFields(int number) {
        String group = "g: " + group(number);
        if (number == WITHOUT_KEY || isId()) {
            return group;
        }
        return switch (this) {
            case NESTED -> group + ", o: {k: " + value(number) + "}";
            case REFERENCE -> group + ", o: {$ref: 'owners', $id: " + value(number) + "}";
            default -> group + ", k: " + value(number);
        };
    }

    String document(int number) {
        return "{_id: " + id(number) + ", " + keyFields(number) + ", u: '" + name(number) + "', n: 0, tags: [1, 2]}";
    }

    List<BsonDocument> documents() {
        return IntStream.range(0, 10)
                .mapToObj(i -> BsonDocument.parse(document(10 * i)))
                .toList();
    }
}
