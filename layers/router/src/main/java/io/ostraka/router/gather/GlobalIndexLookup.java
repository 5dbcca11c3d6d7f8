package io.ostraka.router.gather;

import io.ostraka.command.transaction.SnapshotTime;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.GlobalIndexEntry;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardId;
import io.ostraka.query.plan.GlobalIndexBounds;
import io.ostraka.query.value.Values;
import io.ostraka.router.plan.ShardSelection;
import io.ostraka.router.routing.Routing;
import io.ostraka.router.routing.RoutingCache;
import io.ostraka.router.target.Target;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiFunction;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonTimestamp;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Narrows a query's shards by reading a global index. The shards still apply the whole filter. Single use. */
@NullMarked
final class GlobalIndexLookup {
    /** More entries than this on one shard end the lookup, and the query goes to all its candidates. */
    private static final int MAX_ENTRIES = 1_000;

    private static final String SECONDARY_READ =
            "a global index needs read preference primary, a causally consistent session or read concern snapshot";

    private static final Set<ErrorCode> UNREACHABLE =
            Set.of(ErrorCode.HOST_UNREACHABLE, ErrorCode.FAILED_TO_SATISFY_READ_PREFERENCE);

    private final RoutingCache cache;
    private final ScatterGather gather;
    private final ShardSelection selection;
    private final GlobalIndexBounds bounds;
    private final Operation operation;
    private Set<ShardId> contacted = Set.of();
    private int entriesRead;

    /** The selection must name a global index. */
    GlobalIndexLookup(RoutingCache cache, ScatterGather gather, ShardSelection selection, Operation operation) {
        this.cache = cache;
        this.gather = gather;
        this.selection = selection;
        this.bounds = selection.globalIndex().orElseThrow();
        this.operation = operation;
    }

    /** Narrows the shards of a read, at the selection's snapshot if it has one. */
    ShardSelection forRead() {
        return forRead(selection.snapshot().isPresent() || hasOwnSnapshot());
    }

    /** Narrows the shards as for the read that is explained, which in a causally consistent session has a snapshot. */
    ShardSelection forExplain() {
        return forRead(hasOwnSnapshot() || ReadTimes.sessionTime(operation).isPresent());
    }

    private ShardSelection forRead(boolean hasSnapshot) {
        // Without a common snapshot, a secondary can lack the entries of documents that another shard would return.
        if (!hasSnapshot && !ReadTimes.readsPrimary(operation)) {
            return selection.withTarget(new Target(
                    selection.shards(), selection.target().whyUntargeted().map(_ -> SECONDARY_READ)));
        }
        return narrow(Optional.empty(), (shard, find) -> {
            operation.options().readConcern().ifPresent(concern -> find.put("readConcern", concern));
            selection
                    .snapshot()
                    .ifPresent(snapshot -> snapshot.requestFor(shard).addTo(find));
            return ShardRequest.read(shard, find.build());
        });
    }

    /** Narrows the shards of a write to those that hold a match, now or at a time. */
    ShardSelection forWrite(Optional<BsonTimestamp> time) {
        return narrow(time, (shard, find) -> {
            ShardRequest request = new ShardRequest(shard, find.build(), Map.of(), true);
            return time.isPresent() ? request : ReadForWrite.of(request);
        });
    }

    private ShardSelection narrow(Optional<BsonTimestamp> time, BiFunction<ShardId, RawBuilder, ShardRequest> request) {
        Set<ShardId> owners = owners(time, request);
        return selection.narrowedTo(owners, new ShardSelection.IndexLookup(contacted, entriesRead));
    }

    private boolean hasOwnSnapshot() {
        return operation.isInTransaction() || SnapshotTime.of(operation).isPresent();
    }

    /** Returns at least one shard, whose version check confirms that the index is still in use. */
    private Set<ShardId> owners(Optional<BsonTimestamp> time, BiFunction<ShardId, RawBuilder, ShardRequest> request) {
        Set<ShardId> candidates = selection.shards();
        Namespace namespace = bounds.index().entries();
        Routing entries = cache.get(namespace, operation);
        if (entries.table().isEmpty()) {
            cache.forget(namespace);
            return candidates;
        }
        List<ShardRequest> requests = new ArrayList<>();
        Map<ShardId, List<GlobalIndexEntry.IdRange>> byShard =
                split(entries.table().get(), bounds.ranges());
        byShard.forEach((shard, ranges) -> requests.add(
                request.apply(shard, entries.addVersions(find(namespace, ranges, bounds.isPoints()), shard))));
        contacted = byShard.keySet();
        Set<ShardId> owners = new TreeSet<>();
        if (!readOwners(entries, time.map(at -> ReadTimes.at(at, requests)).orElse(requests), owners)) {
            return candidates;
        }
        if (requests.size() > 1
                && time.isEmpty()
                && selection.snapshot().isEmpty()
                && !hasOwnSnapshot()
                && !owners.containsAll(candidates)) {
            // Only a common snapshot finds a document whose entry an update is moving between these shards.
            // The replies above have advanced this router's time past every acknowledged write.
            if (!readOwners(entries, ReadTimes.at(gather.times().next(), requests), owners)) {
                return candidates;
            }
        }
        owners.retainAll(candidates);
        return owners.isEmpty()
                ? Set.of(contacted.stream()
                        .filter(candidates::contains)
                        .findFirst()
                        .orElse(candidates.iterator().next()))
                : owners;
    }

    /** Adds the owners that the entries name. Returns false if there may be others. */
    private boolean readOwners(Routing entries, List<ShardRequest> requests, Set<ShardId> owners) {
        entriesRead = 0;
        for (ShardAnswer answer : gather.ask(entries.namespace().database(), requests, operation)) {
            if (answer instanceof ShardAnswer.Failed failed) {
                recover(failed, entries);
                return false;
            }
            if (!addOwners(answer.replyOrThrow(), owners)) {
                return false;
            }
        }
        return true;
    }

    /** A query that cannot read the index is still correct on all its candidates, unless the error has aborted its transaction or concerns its snapshot. */
    private void recover(ShardAnswer.Failed failed, Routing entries) {
        CommandException error = failed.error();
        operation.checkAlive();
        if (StaleRetry.isStale(error)) {
            var _ = cache.newerThan(entries, operation);
        } else if (operation.isInTransaction()
                || error.code() == ErrorCode.SNAPSHOT_UNAVAILABLE
                || wouldWaitAgain(failed)) {
            throw error;
        }
    }

    /** Whether a query of all candidates would wait for the same unreachable shard, and then fail. */
    private boolean wouldWaitAgain(ShardAnswer.Failed failed) {
        BsonValue partial = operation.request().get("allowPartialResults");
        return UNREACHABLE.contains(failed.error().code())
                && selection.shards().contains(failed.shard())
                && (partial == null || !Values.isTrue(partial));
    }

    private static Map<ShardId, List<GlobalIndexEntry.IdRange>> split(
            RoutingTable table, List<GlobalIndexEntry.IdRange> ranges) {
        Map<ShardId, List<GlobalIndexEntry.IdRange>> byShard = new TreeMap<>();
        for (GlobalIndexEntry.IdRange range : ranges) {
            table.ownersIn(
                            table.key().before(List.of(range.first())),
                            table.key().after(List.of(range.last())),
                            false)
                    .forEach(shard -> byShard.computeIfAbsent(shard, _ -> new ArrayList<>())
                            .add(range));
        }
        return byShard;
    }

    private static RawBuilder find(Namespace entries, List<GlobalIndexEntry.IdRange> ranges, boolean points) {
        List<BsonDocument> branches = ranges.stream()
                .map(range -> new BsonDocument(
                        "_id",
                        points ? range.first() : new BsonDocument("$gte", range.first()).append("$lte", range.last())))
                .toList();
        return new RawBuilder()
                .put("find", entries.collection())
                .put(
                        "filter",
                        RawDocument.of(
                                branches.size() == 1
                                        ? branches.getFirst()
                                        : new BsonDocument("$or", new BsonArray(branches))))
                .put("limit", MAX_ENTRIES)
                .put("batchSize", MAX_ENTRIES + 1);
    }

    /** Returns false if the reply may be incomplete, or an entry predates the current shard key. */
    private boolean addOwners(RawDocument reply, Set<ShardId> owners) {
        RoutingTable table = selection.routing().table().orElseThrow();
        long layout = GlobalIndexEntry.layoutOf(table.head().uuid(), table.key());
        int count = 0;
        for (RawCursor each = reply.find("cursor")
                        .document()
                        .find("firstBatch")
                        .document()
                        .cursor();
                each.next();
                count++) {
            GlobalIndexEntry entry = GlobalIndexEntry.parse(each.document());
            entriesRead++;
            if (entry.layout() != layout) {
                return false;
            }
            owners.add(table.ownerOf(entry.shardKey().getData()));
        }
        // Huge shard keys can end a batch early. That cursor is left to its timeout.
        return count < MAX_ENTRIES && reply.find("cursor").document().find("id").int64() == 0;
    }
}
