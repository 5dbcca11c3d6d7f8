package io.ostraka.lab.input;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Operation;
import io.ostraka.lab.model.CollectionInfo;
import io.ostraka.lab.model.Formats;
import io.ostraka.wire.client.ClusterClient;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** Finds arrays that a sample can miss. A multikey index prevents sharding even after its last array is deleted. */
@NullMarked
public final class MultikeyIndexes {
    private MultikeyIndexes() {}

    /**
     * Marks the paths that hold or held an array as unusable.
     *
     * @param database runs a command on the collection's database; a failure is an error reply or a {@link CommandException}
     */
    public static void check(
            Function<Document, BsonDocument> database,
            CollectionInfo info,
            DocumentSampler sampler,
            Diagnostics diagnostics) {
        List<String> keyFields = info.currentKey().map(key -> key.fields()).orElse(List.of());
        for (BsonDocument index : info.indexes()) {
            if (info.isTimeSeries() || info.globalIndexes().contains(index) || !isOrdinary(index)) {
                continue;
            }
            String name = index.getString("name").getValue();
            Document explain = new Document(
                            "explain", new Document("find", info.namespace().collection()).append("hint", name))
                    .append("verbosity", "queryPlanner")
                    .append("comment", Operation.ANALYSIS_COMMENT);
            try {
                for (String path : paths(ClusterClient.checked(RawDocument.of(database.apply(explain)))
                                .toBson())
                        .toList()) {
                    if (!keyFields.contains(path) && sampler.addIndexedArray(path, name)) {
                        diagnostics.note(
                                path + " cannot be in the key of " + info.namespace() + ", because the index " + name
                                        + " is multikey. If the field no longer holds arrays, drop and recreate the index.");
                    }
                }
            } catch (CommandException e) {
                diagnostics.note("Could not check whether the index " + name + " of " + info.namespace()
                        + " is multikey: " + Formats.excerpt(String.valueOf(e.getMessage())));
            }
        }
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
