package io.ostraka.router.write;

import io.ostraka.command.transaction.HeldInserts;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardId;
import io.ostraka.query.collation.Collation;
import io.ostraka.router.gather.ReadForWrite;
import io.ostraka.router.gather.ScatterGather;
import io.ostraka.router.gather.ShardRequest;
import io.ostraka.router.gather.StaleRetry;
import io.ostraka.router.routing.Routing;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntFunction;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Keeps an upsert from repeating an ObjectId or UUID that its request names, as when an application saves a document under another shard
 * key. The ID index omits such values, so this looks for them on the shards. An upsert that matches a document costs nothing more. Serves
 * one command.
 */
@NullMarked
final class UpsertedIds {
    /** One search covers this many of a batch's statements. */
    private static final int MAX_STATEMENTS = 1_000;

    private record NewId(BsonValue id, ShardId owner) {
        /** The owner of the new document checks its own documents. */
        boolean isFreeOf(Map<BsonValue, Set<ShardId>> holders) {
            return holders.getOrDefault(id, Set.of()).stream().allMatch(owner::equals);
        }

        void addTo(Map<BsonValue, Set<ShardId>> holders) {
            holders.computeIfAbsent(id, _ -> new HashSet<>()).add(owner);
        }
    }

    private final ScatterGather gather;
    private final IntFunction<Optional<FilteredWrite>> upserts;
    private final Operation operation;
    private final Set<Integer> cleared = new HashSet<>();

    /** The IDs of the cleared statements, which no search finds until they have run. */
    private final Map<Integer, NewId> claims = new HashMap<>();

    /** Each further search would wait for the same shard again. */
    private @Nullable CommandException failedSearch;

    /** The statements whose {@code _id} was taken when a search covered them in advance. */
    private final Set<Integer> suspects = new HashSet<>();

    /** {@code upserts} returns the statement at a position, if it is an upsert. */
    UpsertedIds(ScatterGather gather, IntFunction<Optional<FilteredWrite>> upserts, Operation operation) {
        this.gather = gather;
        this.upserts = upserts;
        this.operation = operation;
    }

    /** Makes the shard reject the inserts that have not been checked. In a transaction, that rejection would abort it. */
    ShardRequest hold(ShardRequest request, List<Integer> indexes, Routing routing) {
        BitSet held = new BitSet();
        for (int i = 0; i < indexes.size() && !operation.isInTransaction(); i++) {
            held.set(i, needsCheck(indexes.get(i), routing));
        }
        return held.isEmpty() ? request : request.withCommand(HeldInserts.addTo(request.command(), held));
    }

    private boolean needsCheck(int index, Routing routing) {
        Optional<FilteredWrite> upsert = upserts.apply(index);
        return upsert.isPresent()
                && !cleared.contains(index)
                && !routing.idIndexes().isEmpty()
                && routing.table().orElseThrow().shards().size() > 1
                && upsert.get().mayNameGeneratedId(operation.request());
    }

    /**
     * Clears a statement, or throws DuplicateKey. It stays held while an earlier one is about to insert its {@code _id} on another shard.
     * The same search clears the following statements in advance.
     *
     * @param pending the statements that have not run
     */
    void checkBeforeInsert(int index, NavigableSet<Integer> pending, Routing routing) {
        if (!needsCheck(index, routing)) {
            return;
        }
        Map<Integer, NewId> wanted = new LinkedHashMap<>();
        Set<Integer> checked = new HashSet<>();
        for (int statement : pending.tailSet(index, true)) {
            if (upserts.apply(statement).isPresent()) {
                addNewId(wanted, statement, routing);
            }
            checked.add(statement);
            if (checked.size() == MAX_STATEMENTS || suspects.contains(index)) {
                break;
            }
        }
        Map<BsonValue, Set<ShardId>> holders =
                find(wanted.values().stream().map(NewId::id).toList(), routing);
        NewId own = wanted.get(index);
        if (own != null && !own.isFreeOf(holders)) {
            throw duplicate(index, routing);
        }
        claims.keySet().retainAll(pending);
        claims.forEach((statement, claim) -> {
            if (statement < index) {
                claim.addTo(holders);
            }
        });
        cleared.addAll(checked);
        wanted.forEach((statement, next) -> {
            // A statement in between can move a document with this _id off the shard of a later statement.
            if (statement == index ? next.isFreeOf(holders) : !holders.containsKey(next.id())) {
                next.addTo(holders);
                claims.put(statement, next);
            } else {
                cleared.remove(statement);
                claims.remove(statement);
                suspects.add(statement);
            }
        });
        if (own != null) {
            holdLaterClaims(index, own.id());
        }
    }

    /** An earlier search can have cleared a later statement with the same {@code _id}, when no statement had claimed it. */
    private void holdLaterClaims(int index, BsonValue id) {
        for (Map.Entry<Integer, NewId> claim : List.copyOf(claims.entrySet())) {
            int statement = claim.getKey();
            if (statement > index && claim.getValue().id().equals(id)) {
                cleared.remove(statement);
                claims.remove(statement);
            }
        }
    }

    /** Returns the first statement of a client's transaction that has inserted an {@code _id} that another shard has. */
    Optional<EntryWriter.Duplicate> checkAfterInsert(List<Integer> inserted, Routing routing) {
        Map<Integer, NewId> wanted = new LinkedHashMap<>();
        for (int index : inserted) {
            if (needsCheck(index, routing)) {
                addNewId(wanted, index, routing);
            }
        }
        Map<BsonValue, Set<ShardId>> holders =
                find(wanted.values().stream().map(NewId::id).toList(), routing);
        for (Map.Entry<Integer, NewId> each : wanted.entrySet()) {
            // A later statement can have moved the new document to another shard.
            if (holders.getOrDefault(each.getValue().id(), Set.of()).size() > 1) {
                return Optional.of(new EntryWriter.Duplicate(each.getKey(), duplicate(each.getKey(), routing)));
            }
        }
        return Optional.empty();
    }

    private void addNewId(Map<Integer, NewId> wanted, int index, Routing routing) {
        Optional<RawDocument> document = upserts.apply(index).orElseThrow().newDocumentWithNamedId();
        if (document.isPresent()) {
            RoutingTable table = routing.table().orElseThrow();
            try {
                wanted.put(
                        index,
                        new NewId(
                                document.get().get("_id"),
                                table.ownerOf(table.key().keyOf(document.get()))));
            } catch (CommandException invalidShardKey) {
                // The shard reports the error.
            }
        }
    }

    private Map<BsonValue, Set<ShardId>> find(List<BsonValue> ids, Routing routing) {
        Map<BsonValue, Set<ShardId>> holders = new HashMap<>();
        if (ids.isEmpty()) {
            return holders;
        }
        List<ShardRequest> requests = new ArrayList<>();
        for (ShardId shard : routing.table().orElseThrow().shards()) {
            RawBuilder find = new RawBuilder()
                    .put("find", routing.namespace().collection())
                    .put("filter", new BsonDocument("_id", new BsonDocument("$in", new BsonArray(ids))))
                    .put("projection", new RawBuilder().put("_id", 1).build())
                    .put("batchSize", ids.size() + 1)
                    .put("singleBatch", true);
            ShardRequest request =
                    new ShardRequest(shard, routing.addVersions(find, shard).build(), Map.of(), true);
            requests.add(operation.isInTransaction() ? request : ReadForWrite.of(request));
        }
        List<RawDocument> replies = send(routing.namespace().database(), requests);
        for (int i = 0; i < replies.size(); i++) {
            for (BsonValue found : replies.get(i).get("cursor").asDocument().getArray("firstBatch")) {
                holders.computeIfAbsent(found.asDocument().get("_id"), _ -> new HashSet<>())
                        .add(requests.get(i).shard());
            }
        }
        return holders;
    }

    private List<RawDocument> send(String database, List<ShardRequest> requests) {
        if (failedSearch != null) {
            throw failedSearch;
        }
        try {
            return gather.replies(database, requests, operation);
        } catch (CommandException error) {
            if (!StaleRetry.isStale(error)) {
                failedSearch = error;
            }
            throw error;
        }
    }

    private CommandException duplicate(int index, Routing routing) {
        RawDocument document =
                upserts.apply(index).orElseThrow().newDocumentWithNamedId().orElseThrow();
        return EntryWriter.repeatedId(
                routing.namespace(), routing.idIndexes().getFirst(), Collation.SIMPLE.key(document.find("_id")));
    }
}
