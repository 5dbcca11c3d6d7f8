package io.ostraka.lab.live;

import com.mongodb.ExplainVerbosity;
import com.mongodb.MongoCommandException;
import com.mongodb.client.MongoCollection;
import io.ostraka.lab.input.Diagnostics;
import io.ostraka.lab.model.CollectionInfo;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Finds arrays that a sample can miss. A multikey index prevents sharding even after its last array is deleted. */
@NullMarked
final class MultikeyIndexes {
    private MultikeyIndexes() {}

    /** Returns the paths that hold or held an array, each with the name of an index that records it. */
    static Map<String, String> arrayPaths(MongoCollection<?> collection, CollectionInfo info, Diagnostics diagnostics) {
        Map<String, String> found = new TreeMap<>();
        for (BsonDocument index : info.indexes()) {
            if (info.isTimeSeries() || info.globalIndexes().contains(index) || !isOrdinary(index)) {
                continue;
            }
            String name = index.getString("name").getValue();
            try {
                paths(collection.find().hintString(name).explain(BsonDocument.class, ExplainVerbosity.QUERY_PLANNER))
                        .forEach(path -> found.putIfAbsent(path, name));
            } catch (MongoCommandException e) {
                diagnostics.note("Could not check whether the index " + name + " of " + info.namespace()
                        + " is multikey (" + e.getErrorCodeName() + ").");
            }
        }
        found.keySet().removeAll(info.currentKey().map(key -> key.fields()).orElse(List.of()));
        return found;
    }

    private static boolean isOrdinary(BsonDocument index) {
        BsonDocument key = index.getDocument("key");
        return !key.keySet().equals(Set.of("_id"))
                && Collections.disjoint(index.keySet(), Set.of("hidden", "partialFilterExpression"))
                && key.keySet().stream().allMatch(field -> key.isNumber(field) && !field.endsWith("$**"));
    }

    private static Stream<String> paths(BsonValue plan) {
        if (plan instanceof BsonDocument stage) {
            return stage.isDocument("multiKeyPaths")
                    ? stage.getDocument("multiKeyPaths").values().stream()
                            .flatMap(paths -> paths.asArray().stream())
                            .map(path -> path.asString().getValue())
                    : stage.values().stream().flatMap(MultikeyIndexes::paths);
        }
        return plan.isArray() ? plan.asArray().stream().flatMap(MultikeyIndexes::paths) : Stream.empty();
    }
}
