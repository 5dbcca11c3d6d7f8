package io.ostraka.router.command;

import io.ostraka.command.transaction.SnapshotTime;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.memory.ListingMemory;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.GlobalIndex;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.gather.OpenOnShards;
import io.ostraka.router.gather.ShardCursor;
import io.ostraka.router.gather.ShardRequest;
import io.ostraka.router.gather.StaleRetry;
import io.ostraka.router.routing.DatabaseContents;
import io.ostraka.router.routing.Routing;
import io.ostraka.wire.replicaset.ReplicaSetClient.MemberReply;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;

/**
 * The collections of a database as shards list them: those that are tracked by a shard that has some of them, as only such a
 * one hears of their changes, and all others by the database's primary.
 */
final class ListedCollections {
    /** Hides resharding copies and the entries of global indexes. */
    private static final BsonDocument NO_COPY = new BsonDocument(
            "name",
            new BsonDocument(
                    "$not", new BsonDocument("$regex", new BsonString("^system\\.(resharding|globalIndex)\\."))));

    private final OpenOnShards opener;
    private final ClusterServices services;

    ListedCollections(OpenOnShards opener, ClusterServices services) {
        this.services = services;
        this.opener = opener;
    }

    /**
     * Lists the collections that match a filter, and may add tracked ones that do not: only an unfiltered reply shows that a
     * shard lacks a collection.
     *
     * @param command {@code listCollections} without a filter
     */
    List<RawDocument> list(
            String database, DatabaseContents contents, RawDocument command, RawDocument filter, Operation operation) {
        DatabaseContents before = contents;
        for (int attempt = 1; attempt <= StaleRetry.ATTEMPTS; attempt++) {
            Map<String, RawDocument> rows = new LinkedHashMap<>();
            boolean stale = false;
            try (ListingMemory memory = new ListingMemory()) {
                for (ShardCursor cursor : openOnce(database, before, command, orTracked(filter, before), operation)) {
                    cursor.forEach(operation, row -> rows.put(row.find("name").string(), memory.hold(row)));
                }
                if (SnapshotTime.of(operation).isPresent()) {
                    return List.copyOf(rows.values());
                }
            } catch (CommandException error) {
                if (error.code() != ErrorCode.STALE_DB_VERSION) {
                    throw error;
                }
                stale = true;
            }
            Optional<DatabaseContents> after = services.cache().contents(database, operation);
            if (after.isEmpty()) {
                return List.of();
            }
            if (!stale && after.get().database().equals(before.database())) {
                for (String name : unconfirmed(tracked(before, filter), tracked(after.get(), filter), rows.keySet())) {
                    rows.remove(name);
                    services.retry()
                            .run(
                                    new Namespace(database, name),
                                    operation,
                                    routing -> listOnOwner(routing, command, operation))
                            .forEach(row -> rows.put(name, row));
                }
                return List.copyOf(rows.values());
            }
            before = after.get();
        }
        throw ErrorCode.STALE_DB_VERSION.because(
                "Cannot list the collections of '%s': its primary shard keeps changing. Retry the command.", database);
    }

    /** Returns the tracked names that no shard has listed, and those that stopped being tracked during the listing. */
    private static Set<String> unconfirmed(Set<String> before, Set<String> after, Set<String> listed) {
        Set<String> names = new LinkedHashSet<>(before);
        names.addAll(after);
        names.removeIf(name -> after.contains(name) && listed.contains(name));
        return names;
    }

    /** Returns the visible tracked names that a filter may match. */
    private static Set<String> tracked(DatabaseContents contents, RawDocument filter) {
        Set<String> names = new LinkedHashSet<>(contents.tracked().keySet());
        names.removeIf(name -> name.startsWith(GlobalIndex.ENTRIES_PREFIX));
        if (filter.toBson().get("name") instanceof BsonString only) {
            names.retainAll(Set.of(only.getValue()));
        }
        return names;
    }

    private static RawDocument orTracked(RawDocument filter, DatabaseContents contents) {
        BsonArray names = new BsonArray(
                tracked(contents, filter).stream().map(BsonString::new).toList());
        return filter.isEmpty()
                ? filter
                : RawDocument.of(new BsonDocument("$or", new BsonArray(List.of(named("$in", names), filter.toBson()))));
    }

    /** Lists one collection on the primary of a shard that owns it both before and afterwards. */
    private List<RawDocument> listOnOwner(Routing routing, RawDocument command, Operation operation) {
        List<RawDocument> rows = new ArrayList<>();
        if (routing.isNowhere()) {
            return rows;
        }
        ShardId shard = routing.shards().iterator().next();
        RawDocument filter =
                new RawBuilder().put("name", routing.namespace().collection()).build();
        checkVersion(routing, shard, operation);
        openOnPrimary(routing, shard, with(command, filter), operation).forEach(operation, rows::add);
        checkVersion(routing, shard, operation);
        return rows;
    }

    /** Makes a shard apply a committed move, or report stale routing. {@code listCollections} takes no shard version. */
    private void checkVersion(Routing routing, ShardId shard, Operation operation) {
        RawBuilder command =
                new RawBuilder().put("listIndexes", routing.namespace().collection());
        try {
            openOnPrimary(routing, shard, routing.addVersions(command, shard), operation)
                    .close(services.clock());
        } catch (CommandException error) {
            if (error.code() != ErrorCode.NAMESPACE_NOT_FOUND
                    && error.code() != ErrorCode.COMMAND_NOT_SUPPORTED_ON_VIEW) {
                throw error;
            }
        }
    }

    private ShardCursor openOnPrimary(Routing routing, ShardId shard, RawBuilder command, Operation operation) {
        ShardRequest request = new ShardRequest(shard, command.build(), Map.of(), /* repeatable= */ true);
        MemberReply reply = services.gather()
                .ask(routing.namespace().database(), List.of(request), operation)
                .getFirst()
                .memberReplyOrThrow();
        return new ShardCursor(shard, services.shards().get(shard, operation), reply);
    }

    private List<ShardCursor> openOnce(
            String name, DatabaseContents contents, RawDocument command, RawDocument filter, Operation operation) {
        ShardId primary = contents.database().primary();
        Map<ShardId, BsonArray> elsewhere = new TreeMap<>();
        BsonArray all = new BsonArray();
        contents.tracked().forEach((collection, shard) -> {
            if (!shard.equals(primary) && !collection.startsWith(GlobalIndex.ENTRIES_PREFIX)) {
                elsewhere.computeIfAbsent(shard, _ -> new BsonArray()).add(new BsonString(collection));
                all.add(new BsonString(collection));
            }
        });
        Set<ShardId> shards = new LinkedHashSet<>(List.of(primary));
        shards.addAll(elsewhere.keySet());
        return opener.open(
                        name,
                        shards,
                        shard -> shard.equals(primary)
                                ? with(command, filter, named("$nin", all), NO_COPY)
                                        .put(
                                                "databaseVersion",
                                                contents.database().version())
                                        .build()
                                : with(command, filter, named("$in", elsewhere.get(shard)))
                                        .build(),
                        false,
                        operation)
                .cursors();
    }

    private static BsonDocument named(String operator, BsonArray names) {
        return new BsonDocument("name", new BsonDocument(operator, names));
    }

    private static RawBuilder with(RawDocument command, RawDocument filter, BsonDocument... more) {
        BsonArray both = new BsonArray(List.of(more));
        both.add(filter.toBson());
        return new RawBuilder(command.size() + 256).elements(command).put("filter", (BsonValue)
                new BsonDocument("$and", both));
    }
}
