package io.ostraka.lab.input;

import io.ostraka.core.placement.Namespace;
import io.ostraka.lab.model.Dataset.IndirectUse;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Collects, by namespace, the logged commands that behave differently once a collection is sharded. */
@NullMarked
final class IndirectUses {
    private static final int MAX_NAMESPACES = 10_000;
    private static final BsonString ID = new BsonString("_id");
    private static final BsonString INSERT = new BsonString("insert");

    private final Map<String, Set<IndirectUse>> uses = new HashMap<>();

    void add(String database, BsonDocument command) {
        if (command.get("pipeline") instanceof BsonArray stages
                && !stages.isEmpty()
                && stages.getLast() instanceof BsonDocument last) {
            addTarget(database, last.get("$out"), IndirectUse.OUT);
            addMerge(database, last.get("$merge"));
        } else if (command.containsKey("mapReduce") || command.containsKey("mapreduce")) {
            addTarget(database, command.get("out"), IndirectUse.MAP_REDUCE);
        } else if (command.containsKey("autocommit")) {
            addTarget(database, command.get("distinct"), IndirectUse.DISTINCT_IN_TRANSACTION);
        } else if (command.containsKey("renameCollection") && BsonBoolean.TRUE.equals(command.get("dropTarget"))) {
            addUse(command.getString("to").getValue(), IndirectUse.RENAME_TARGET);
        }
    }

    /** Recognizes a router's request for a sharded collection. That for an unsharded one also has a database version. */
    static boolean isShardRequest(BsonDocument request) {
        return request.containsKey("shardVersion") && !request.containsKey("databaseVersion");
    }

    void addRouting(String namespace, BsonDocument request) {
        if (isShardRequest(request)) {
            addUse(namespace, IndirectUse.LOGGED_BY_SHARDS);
        }
    }

    boolean hasShardRequests(String database) {
        return uses.entrySet().stream()
                .filter(entry -> entry.getKey().startsWith(database + ".")
                        || entry.getKey().startsWith("."))
                .anyMatch(entry -> entry.getValue().contains(IndirectUse.LOGGED_BY_SHARDS));
    }

    private void addMerge(String database, @Nullable BsonValue merge) {
        if (!(merge instanceof BsonDocument options)) {
            addTarget(database, merge, IndirectUse.DEFAULT_MERGE);
        } else if (!options.containsKey("on")) {
            addTarget(database, options.get("into"), IndirectUse.DEFAULT_MERGE);
        } else if (List.of(ID, new BsonArray(List.of(ID))).contains(options.get("on"))
                && options.get("whenNotMatched", INSERT).equals(INSERT)
                && !new BsonString("fail").equals(options.get("whenMatched"))) {
            addTarget(database, options.get("into"), IndirectUse.MERGE_ON_ID);
        }
    }

    private void addTarget(String database, @Nullable BsonValue target, IndirectUse use) {
        if (target instanceof BsonDocument full) {
            // A mapReduce names its collection under the output mode.
            for (String field : List.of("coll", "replace", "merge", "reduce")) {
                addTarget(full.getString("db", new BsonString(database)).getValue(), full.get(field), use);
            }
        } else if (target instanceof BsonString name) {
            addUse(database + "." + name.getValue(), use);
        }
    }

    private void addUse(String namespace, IndirectUse use) {
        if (uses.size() < MAX_NAMESPACES) {
            uses.computeIfAbsent(namespace, _ -> EnumSet.noneOf(IndirectUse.class))
                    .add(use);
        }
    }

    /** Returns a mutable copy, which includes the commands that name no database. */
    Set<IndirectUse> of(Namespace namespace) {
        Set<IndirectUse> found = EnumSet.noneOf(IndirectUse.class);
        found.addAll(uses.getOrDefault(namespace.toString(), Set.of()));
        found.addAll(uses.getOrDefault("." + namespace.collection(), Set.of()));
        return found;
    }
}
