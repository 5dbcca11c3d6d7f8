package io.ostraka.router.command;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.IdHash;
import io.ostraka.router.gather.ClusterServices;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonRegularExpression;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the collections that hold the entries of ID indexes, and their chunks, out of every read of {@code config.collections} and
 * {@code config.chunks}. A query that names such a collection, or a UUID, still finds it.
 */
@NullMarked
final class HiddenIdEntries {
    private static final BsonRegularExpression NAMES =
            new BsonRegularExpression("^[^.]+[.]" + IdHash.ENTRIES_PREFIX.replace(".", "[.]"));
    private static final Map<String, String> FILTER_FIELDS =
            Map.of("find", "filter", "count", "query", "distinct", "query");

    /** The stages that must come first, and read no documents of their collection. */
    private static final Set<String> SOURCE_STAGES =
            Set.of("$changeStream", "$collStats", "$documents", "$indexStats", "$listSearchIndexes", "$planCacheStats");

    private HiddenIdEntries() {}

    /** Returns the command to send to the config servers. */
    static RawDocument exclude(String database, RawDocument command, ClusterServices services, Operation operation) {
        String name = String.valueOf(command.firstName());
        String field = name.equals("aggregate") ? "pipeline" : FILTER_FIELDS.get(name);
        if (!database.equals("config")
                || field == null
                || !(command.get(name) instanceof BsonString collection)
                || !Set.of("collections", "chunks").contains(collection.getValue())) {
            return command;
        }
        BsonDocument request = command.toBson();
        BsonDocument first = request.get(field) instanceof BsonArray stages
                        && !stages.isEmpty()
                        && stages.getFirst() instanceof BsonDocument stage
                ? stage
                : new BsonDocument();
        BsonValue given = name.equals("aggregate") ? first.get("$match") : request.get(field);
        BsonDocument filter = given instanceof BsonDocument document ? document : new BsonDocument();
        if (namesEntries(filter) || first.keySet().stream().anyMatch(SOURCE_STAGES::contains)) {
            return command;
        }
        BsonDocument others = collection.getValue().equals("collections")
                ? new BsonDocument("_id", new BsonDocument("$not", NAMES))
                : new BsonDocument("uuid", new BsonDocument("$nin", uuids(services, operation)));
        if (request.get(field) instanceof BsonArray stages) {
            stages.addFirst(new BsonDocument("$match", others));
        } else {
            request.put(field, new BsonDocument("$and", new BsonArray(List.of(filter, others))));
        }
        return RawDocument.of(request);
    }

    private static boolean namesEntries(BsonDocument filter) {
        BsonValue id = filter.get("_id");
        if (id instanceof BsonDocument operators
                && (operators.containsKey("$eq") || listsOnlyNames(operators.get("$in")))) {
            return true;
        }
        BsonValue pattern = id instanceof BsonDocument operators ? operators.get("$regex") : id;
        String expression = switch (pattern) {
            case BsonRegularExpression regex -> regex.getPattern();
            case BsonString text -> text.getValue();
            case null, default -> "";
        };
        return filter.containsKey("uuid") || id instanceof BsonString || expression.contains("system");
    }

    private static boolean listsOnlyNames(@Nullable BsonValue list) {
        return list instanceof BsonArray names && names.stream().allMatch(BsonValue::isString);
    }

    private static BsonArray uuids(ClusterServices services, Operation operation) {
        RawDocument distinct = new RawBuilder()
                .put("distinct", "collections")
                .put("key", "uuid")
                .put("query", new BsonDocument("_id", NAMES))
                .build();
        return services.config()
                .set()
                .run("config", distinct, Map.of(), true, operation)
                .get("values")
                .asArray();
    }
}
