package io.ostraka.router.gather;

import io.ostraka.command.transaction.SnapshotTime;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.MessageJson;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.GlobalIndex;
import io.ostraka.core.placement.GlobalIndexEntry;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardId;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.pipeline.Pipeline;
import io.ostraka.query.plan.GlobalIndexBounds;
import io.ostraka.router.routing.Routing;
import io.ostraka.router.target.Target;
import io.ostraka.router.target.Targeter;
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
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/** Narrows a query's shards by reading a global index. The shards still apply the whole filter. Single use. */
@NullMarked
public final class GlobalIndexLookup {
    /** More entries than this on one shard end the lookup, and the query goes to all its candidates. */
    private static final int MAX_ENTRIES = 1_000;

    private static final String SECONDARY_READ =
            "a global index needs read preference primary, a causally consistent session or read concern snapshot";

    private final ClusterServices services;
    private final Routing routing;
    private final Operation operation;
    private Set<ShardId> contacted = Set.of();
    private int entriesRead;

    public GlobalIndexLookup(ClusterServices services, Routing routing, Operation operation) {
        this.services = services;
        this.routing = routing;
        this.operation = operation;
    }

    /** Targets a search by its shard key alone, because its index can match values that a global index has under other keys. */
    public Target forRead(Pipeline pipeline, Optional<RawDocument> collation, Optional<BsonTimestamp> snapshot) {
        Filter filter = pipeline.pushdown().filter();
        return pipeline.search().isEmpty()
                ? forRead(filter, collation, snapshot)
                : services.gather()
                        .broadcasts()
                        .target(
                                routing,
                                services.foldConstants(filter, routing, collation, operation),
                                collation,
                                operation);
    }

    /** Targets a read that is about to run, at {@code snapshot} if the caller has chosen one. */
    public Target forRead(Filter parsed, Optional<RawDocument> collation, Optional<BsonTimestamp> snapshot) {
        Filter filter = services.foldConstants(parsed, routing, collation, operation);
        Target target = services.gather().broadcasts().target(routing, filter, collation, operation);
        Optional<GlobalIndexBounds> bounds = bounds(target.shards(), filter, collation);
        if (bounds.isEmpty()) {
            return target;
        }
        Optional<BsonTimestamp> time =
                snapshot.or(() -> services.gather().times().causalSnapshot(operation));
        if (mayLag(time)) {
            return withoutIndex(target);
        }
        Set<ShardId> owners = owners(target.shards(), bounds.get(), time, (shard, find) -> {
            operation.options().readConcern().ifPresent(concern -> find.put("readConcern", concern));
            return ShardRequest.read(shard, find.build());
        });
        return new Target(owners, Optional.empty(), time, new BsonDocument());
    }

    /** Returns those candidates that hold a match for a write, now or at a time. */
    public Set<ShardId> forWrite(
            Set<ShardId> candidates, Filter filter, Optional<RawDocument> collation, Optional<BsonTimestamp> time) {
        return bounds(candidates, filter, collation)
                .map(bounds -> owners(candidates, bounds, time, (shard, find) -> {
                    ShardRequest request = new ShardRequest(shard, find.build(), Map.of(), true);
                    return time.isPresent() ? request : ReadForWrite.of(request);
                }))
                .orElse(candidates);
    }

    public Target explain(Pipeline pipeline, Optional<RawDocument> collation) {
        Filter filter = pipeline.pushdown().filter();
        return pipeline.search().isEmpty()
                ? explain(filter, collation)
                : Targeter.of(routing, services.foldConstants(filter, routing, collation, operation), collation);
    }

    public Target explain(Filter parsed, Optional<RawDocument> collation) {
        Filter filter = services.foldConstants(parsed, routing, collation, operation);
        Target target = Targeter.of(routing, filter, collation);
        Optional<GlobalIndexBounds> bounds = bounds(target.shards(), filter, collation);
        if (bounds.isEmpty()) {
            BsonDocument advice = target.whyBroadcast()
                    .flatMap(_ -> Targeter.suggestGlobalIndex(routing, filter))
                    .map(key -> new BsonDocument("suggestedGlobalIndex", key)
                            .append("globalIndexCost", new BsonString(Targeter.GLOBAL_INDEX_COST)))
                    .orElseGet(BsonDocument::new);
            return new Target(
                    target.shards(),
                    target.whyUntargeted().map(reason -> reason + partialIndexNote(filter, collation)),
                    Optional.empty(),
                    advice);
        }
        if (mayLag(services.gather().times().causalSnapshot(operation))) {
            return withoutIndex(target);
        }
        Set<ShardId> owners = owners(
                target.shards(),
                bounds.get(),
                Optional.empty(),
                (shard, find) -> ShardRequest.read(shard, find.build()));
        BsonDocument lookup = new BsonDocument(
                        "indexName", new BsonString(bounds.get().index().name()))
                .append(
                        "indexShards",
                        new BsonArray(contacted.stream()
                                .map(shard -> new BsonString(shard.name()))
                                .toList()))
                .append("entriesRead", new BsonInt32(entriesRead));
        return new Target(owners, Optional.empty(), Optional.empty(), new BsonDocument("globalIndexLookup", lookup));
    }

    /** Names a global index that only its partial filter keeps from serving a query. */
    private String partialIndexNote(Filter filter, Optional<RawDocument> collation) {
        for (GlobalIndex index : routing.globalIndexes()) {
            BsonDocument spec = index.spec().toBson().clone();
            if (index.readable() && spec.remove("partialFilterExpression") instanceof BsonDocument partial) {
                GlobalIndex full =
                        new GlobalIndex(index.name(), RawDocument.of(spec), index.entries(), true, true, index.zone());
                if (GlobalIndexBounds.choose(List.of(full), filter, routing.collation(collation))
                        .isPresent()) {
                    return "; global index '" + index.name() + "' is not used because its partial filter "
                            + MessageJson.of(partial) + " may exclude matches";
                }
            }
        }
        return "";
    }

    /** Without a common snapshot, a secondary can lack the entries of documents that another shard would return. */
    private boolean mayLag(Optional<BsonTimestamp> snapshot) {
        return !hasSnapshot(snapshot) && !ReadTimes.readsPrimary(operation);
    }

    private boolean hasSnapshot(Optional<BsonTimestamp> chosen) {
        return chosen.isPresent()
                || operation.isInTransaction()
                || SnapshotTime.of(operation).isPresent();
    }

    private static Target withoutIndex(Target target) {
        return new Target(target.shards(), target.whyUntargeted().map(_ -> SECONDARY_READ));
    }

    private Optional<GlobalIndexBounds> bounds(
            Set<ShardId> candidates, Filter filter, Optional<RawDocument> collation) {
        return candidates.size() < 2 ? Optional.empty() : Targeter.globalIndex(routing, filter, collation);
    }

    /** Returns at least one shard, whose version check confirms that the index is still in use. */
    private Set<ShardId> owners(
            Set<ShardId> candidates,
            GlobalIndexBounds bounds,
            Optional<BsonTimestamp> time,
            BiFunction<ShardId, RawBuilder, ShardRequest> request) {
        Namespace namespace = bounds.index().entries();
        Routing entries = services.cache().get(namespace, operation);
        if (entries.table().isEmpty()) {
            services.cache().forget(namespace);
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
        if (requests.size() > 1 && !hasSnapshot(time) && !owners.containsAll(candidates)) {
            // Only a common snapshot finds a document whose entry an update is moving between these shards.
            // The replies above have advanced this router's time past every acknowledged write.
            if (!readOwners(entries, ReadTimes.at(services.gather().times().next(), requests), owners)) {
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
        for (ShardAnswer answer : services.gather().ask(entries.namespace().database(), requests, operation)) {
            if (answer instanceof ShardAnswer.Failed failed) {
                recover(failed.error(), entries);
                return false;
            }
            if (!addOwners(answer.replyOrThrow(), owners)) {
                return false;
            }
        }
        return true;
    }

    /** A query that cannot read the index is still correct on all its candidates, unless the error has aborted its transaction. */
    private void recover(CommandException error, Routing entries) {
        operation.checkAlive();
        if (StaleRetry.isStale(error)) {
            var _ = services.cache().newerThan(entries, operation);
        } else if (operation.isInTransaction()) {
            throw error;
        }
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
        RoutingTable table = routing.table().orElseThrow();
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
