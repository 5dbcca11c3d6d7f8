package io.ostraka.acceptance.reference;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.bson.BsonDocument;

/**
 * One comparison. Strings may contain the placeholders of {@link Server#expand}.
 *
 * @param setup commands that prepare {@code @coll}; cases with equal setup share one collection
 * @param data the documents of each collection before the commands run
 * @param commands the commands whose replies are compared
 */
record Case(
        List<BsonDocument> setup,
        Map<String, List<BsonDocument>> data,
        List<BsonDocument> commands,
        Set<Trait> traits) {
    enum Trait {
        /** The commands write: the stored documents are compared afterwards. */
        WRITES,
        /** The order of cursor results and distinct values is unspecified. */
        UNORDERED,
        /** The order of fields in stored documents is unspecified. */
        ANY_FIELD_ORDER,
        /** The reference is the sharded cluster instead of the replica set. */
        SHARDED,
        /** The case gets its own collection, which is dropped afterwards. Slow; meant for DDL. */
        FRESH
    }

    static Case of(List<BsonDocument> documents, BsonDocument... commands) {
        return new Case(List.of(), Map.of("@coll", documents), List.of(commands), Set.of());
    }

    Case with(Trait... more) {
        return new Case(
                setup,
                data,
                commands,
                Stream.concat(traits.stream(), Stream.of(more)).collect(Collectors.toSet()));
    }

    Case withSetup(String... more) {
        return new Case(
                Stream.concat(setup.stream(), Stream.of(more).map(BsonDocument::parse))
                        .toList(),
                data,
                commands,
                traits);
    }

    Case withData(String collection, List<BsonDocument> documents) {
        Map<String, List<BsonDocument>> all = new TreeMap<>(data);
        all.put(collection, documents);
        return new Case(setup, all, commands, traits);
    }

    Case withCommands(List<BsonDocument> replacement) {
        return new Case(setup, data, replacement, traits);
    }

    Case shardedBy(String key) {
        return with(Trait.SHARDED).withSetup("{shardCollection: '@db.@coll', key: " + key + ", $db: 'admin'}");
    }

    boolean has(Trait trait) {
        return traits.contains(trait);
    }
}
