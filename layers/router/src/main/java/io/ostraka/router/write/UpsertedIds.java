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
import io.ostraka.router.routing.Routing;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntFunction;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * Keeps an upsert from repeating an ObjectId or UUID that its request names, as when an application saves a document under another shard
 * key. The ID index omits such values, so this looks for them on the shards. An upsert that matches a document costs nothing more. Serves
 * one command.
 */
@NullMarked
final class UpsertedIds {
    /** One search covers this many of a batch's statements. */
    private static final int MAX_STATEMENTS = 1_000;

    private record NewId(BsonValue id, ShardId owner) {}

    private final ScatterGather gather;
    private final IntFunction<Optional<FilteredWrite>> upserts;
    private final Operation operation;
    private final Set<Integer> cleared = new HashSet<>();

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
                && upsert.get().mayNameGeneratedId();
    }

    /**
     * Lets a statement insert, or throws DuplicateKey. The same search clears the following statements, unless an earlier one is about to
     * insert their {@code _id} on another shard.
     */
    void checkBeforeInsert(int index, Collection<Integer> following, Routing routing) {
        if (!needsCheck(index, routing)) {
            return;
        }
        Map<Integer, NewId> wanted = new LinkedHashMap<>();
        Set<Integer> checked = new HashSet<>(Set.of(index));
        addNewId(wanted, index, routing);
        if (!suspects.contains(index)) {
            int left = MAX_STATEMENTS;
            for (int later : following) {
                if (--left == 0) {
                    break;
                }
                if (needsCheck(later, routing) && checked.add(later)) {
                    addNewId(wanted, later, routing);
                }
            }
        }
        Map<BsonValue, Set<ShardId>> holders =
                find(wanted.values().stream().map(NewId::id).toList(), routing);
        wanted.forEach((statement, next) -> {
            Set<ShardId> shards = holders.computeIfAbsent(next.id(), _ -> new HashSet<>());
            // The owner of the new document checks its own documents.
            if (shards.stream().allMatch(next.owner()::equals)) {
                shards.add(next.owner());
            } else {
                checked.remove(statement);
                suspects.add(statement);
            }
        });
        cleared.addAll(checked);
        if (!cleared.contains(index)) {
            throw duplicate(index, routing);
        }
    }

    /** Throws DuplicateKey if a statement of a client's transaction has inserted an {@code _id} that another shard has. */
    void checkAfterInsert(List<Integer> inserted, Routing routing) {
        Map<Integer, NewId> wanted = new LinkedHashMap<>();
        for (int index : inserted) {
            if (needsCheck(index, routing)) {
                addNewId(wanted, index, routing);
            }
        }
        Map<BsonValue, Set<ShardId>> holders =
                find(wanted.values().stream().map(NewId::id).toList(), routing);
        wanted.forEach((index, next) -> {
            if (holders.getOrDefault(next.id(), Set.of()).size() > 1) {
                throw duplicate(index, routing);
            }
        });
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
        List<RawDocument> replies = gather.replies(routing.namespace().database(), requests, operation);
        for (int i = 0; i < replies.size(); i++) {
            for (BsonValue found : replies.get(i).get("cursor").asDocument().getArray("firstBatch")) {
                holders.computeIfAbsent(found.asDocument().get("_id"), _ -> new HashSet<>())
                        .add(requests.get(i).shard());
            }
        }
        return holders;
    }

    private CommandException duplicate(int index, Routing routing) {
        RawDocument document =
                upserts.apply(index).orElseThrow().newDocumentWithNamedId().orElseThrow();
        return EntryWriter.repeatedId(
                routing.namespace(), routing.idIndexes().getFirst(), Collation.SIMPLE.key(document.find("_id")));
    }
}
