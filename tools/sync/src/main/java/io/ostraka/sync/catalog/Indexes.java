package io.ostraka.sync.catalog;

import static io.ostraka.sync.client.Bsons.doc;
import static io.ostraka.sync.client.Bsons.flag;
import static io.ostraka.sync.client.Bsons.text;

import io.ostraka.sync.client.Bsons;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** Compares index definitions across products. */
@NullMarked
final class Indexes {
    static final String TTL = "expireAfterSeconds";

    private static final List<String> FLAGS = List.of("unique", "sparse");
    private static final List<String> OPTIONS =
            List.of("name", "partialFilterExpression", "collation", "wildcardProjection");

    /** The options that have an effect only on one type of index. */
    private static final Map<String, List<String>> OPTIONS_BY_TYPE = Map.of(
            "text", List.of("weights", "default_language", "language_override"), "2d", List.of("bits", "min", "max"));

    /** The newest version of the {@code 2dsphere} keys that both products build. */
    private static final int SPHERE_VERSION = 3;

    private Indexes() {}

    /** Removes the fields that describe how one server stores the index. */
    static BsonDocument portable(BsonDocument listed) {
        BsonDocument index = Bsons.without(listed, List.of("v", "ns", "background"));
        if (Bsons.number(index, "2dsphereIndexVersion") > SPHERE_VERSION) {
            index.remove("2dsphereIndexVersion");
        }
        return index;
    }

    static boolean sameKey(BsonDocument one, BsonDocument other) {
        return Bsons.equivalent(one, other) && List.copyOf(one.keySet()).equals(List.copyOf(other.keySet()));
    }

    /** Whether the indexes differ at most in what {@code collMod} can change. */
    static boolean compatible(BsonDocument wanted, BsonDocument actual) {
        return sameKey(wanted.getDocument("key"), actual.getDocument("key"))
                && (wanted.containsKey(TTL) || !actual.containsKey(TTL))
                && FLAGS.stream().allMatch(name -> flag(wanted, name) == flag(actual, name))
                && effectiveOptions(wanted.getDocument("key"))
                        .allMatch(name -> Bsons.equivalent(wanted.get(name), actual.get(name)));
    }

    /** Whether a global index should have a zone, and has none or another. */
    static boolean lacksZone(BsonDocument wanted, BsonDocument actual) {
        return wanted.isDocument("global") && !wanted.getDocument("global").equals(actual.get("global"));
    }

    private static Stream<String> effectiveOptions(BsonDocument key) {
        return Stream.concat(
                OPTIONS.stream(),
                key.keySet().stream()
                        .flatMap(field -> OPTIONS_BY_TYPE.getOrDefault(text(key, field), List.of()).stream()));
    }

    /** Returns the {@code collMod} fields that make a compatible index equal. */
    static BsonDocument changes(BsonDocument wanted, BsonDocument actual) {
        BsonDocument changes = doc();
        if (flag(wanted, "hidden") != flag(actual, "hidden")) {
            changes.putAll(doc("hidden", flag(wanted, "hidden")));
        }
        if (!Bsons.equivalent(wanted.get(TTL), actual.get(TTL))) {
            changes.putAll(doc(TTL, Bsons.number(wanted, TTL)));
        }
        return changes;
    }

    static boolean canSupportKey(BsonDocument index) {
        return !index.containsKey("collation")
                && !index.containsKey("partialFilterExpression")
                && !flag(index, "sparse")
                && index.getDocument("key").entrySet().stream()
                        .allMatch(field -> !field.getKey().endsWith("$**")
                                && (field.getValue().isNumber()
                                        || field.getValue().equals(new BsonString("hashed"))));
    }

    /** Returns an index on a shard key, with a name that none of the others has. */
    static BsonDocument onShardKey(BsonDocument key, List<BsonDocument> others) {
        List<String> taken = others.stream().map(index -> text(index, "name")).toList();
        String name = defaultName(key);
        for (int attempt = 1; taken.contains(name); attempt++) {
            name = attempt == 1 ? "shardKey" : "shardKey" + attempt;
        }
        return doc("key", key, "name", name);
    }

    /** Returns whether the indexes are compatible apart from their names. */
    static boolean sameDefinition(BsonDocument wanted, BsonDocument actual) {
        return compatible(wanted, Bsons.merge(actual, doc("name", text(wanted, "name"))));
    }

    /** Returns whether one collection cannot have both indexes. */
    static boolean conflict(BsonDocument one, BsonDocument other) {
        return text(one, "name").equals(text(other, "name"))
                || sameDefinition(one, other)
                || sameDefinition(other, one);
    }

    static String defaultName(BsonDocument key) {
        return key.entrySet().stream()
                .map(field -> field.getKey() + "_"
                        + (field.getValue().isNumber()
                                ? Long.toString(Bsons.number(key, field.getKey()))
                                : text(key, field.getKey())))
                .collect(Collectors.joining("_"));
    }
}
