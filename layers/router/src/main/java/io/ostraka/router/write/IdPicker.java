package io.ostraka.router.write;

import io.ostraka.command.request.cluster.ShardWriteRequests.HasRunRequest;
import io.ostraka.command.request.write.FilteredStatement;
import io.ostraka.command.transaction.RouterTimestamp;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.path.FieldPath;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardId;
import io.ostraka.query.collation.Collation;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.filter.FilterBounds;
import io.ostraka.router.gather.PlanExecutor;
import io.ostraka.router.gather.ReadForWrite;
import io.ostraka.router.gather.ReadTimes;
import io.ostraka.router.gather.ScatterGather;
import io.ostraka.router.gather.ShardRequest;
import io.ostraka.router.plan.RouterPlan;
import io.ostraka.router.routing.Routing;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntFunction;
import org.bson.BsonTimestamp;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * Does the work of {@link Picker} for many statements with one read, if each names its document by {@code _id}. Such statements cannot
 * change each other's matches, so all can be located before the first one runs. Serves one command.
 */
@NullMarked
final class IdPicker {
    /** With fewer statements, two-phase commit costs more than it saves. */
    private static final int MIN_STATEMENTS = 4;

    /** The filters must fit into one command, and the matching {@code _id}s into one reply. */
    private static final int MAX_FILTER_BYTES = 1 << 20;

    private static final FieldPath ID = FieldPath.of("_id");

    private record Wanted(int index, FilteredWrite write, RouterPlan plan, BsonValue id, KeyString key) {
        boolean hasConditions() {
            return write.statement().filter().count() > 1 || !(write.filter() instanceof Filter.Field);
        }
    }

    private final ScatterGather gather;
    private final PlanExecutor executor;
    private final Operation operation;

    IdPicker(ScatterGather gather, PlanExecutor executor, Operation operation) {
        this.gather = gather;
        this.executor = executor;
        this.operation = operation;
    }

    /** Routes up to {@code limit} of the first pending statements, or none. Throws if a shard cannot be read. */
    BatchWindow locate(IntFunction<FilteredWrite> writes, NavigableSet<Integer> pending, int limit, Routing routing) {
        if (pending.size() < MIN_STATEMENTS
                || routing.timeSeries().isPresent()
                || routing.defaultCollation().isPresent()) {
            return BatchWindow.empty();
        }
        List<Wanted> wanted = select(writes, pending, limit, routing);
        if (wanted.size() < MIN_STATEMENTS) {
            return BatchWindow.empty();
        }
        Set<ShardId> shards = new TreeSet<>();
        wanted.forEach(each -> shards.addAll(each.plan().shards()));
        Optional<BsonTimestamp> attempt = checkNoneHasRun(wanted, shards, routing);

        List<ShardRequest> finds = finds(wanted, shards, routing);
        Map<KeyString, List<ShardId>> holders =
                read(finds.stream().map(ReadForWrite::of).toList(), wanted.size(), routing);
        for (Wanted each : wanted) {
            if (!holders.containsKey(each.key())) {
                // Only a common snapshot finds a document that a shard key update is moving between shards.
                holders = read(ReadTimes.at(gather.times().next(), finds), wanted.size(), routing);
                break;
            }
        }

        BatchWindow window = new BatchWindow(new TreeMap<>(), Optional.of(new Picker.Pick(Optional.empty(), attempt)));
        Set<KeyString> inserted = new HashSet<>();
        for (Wanted each : wanted) {
            Optional<Route> route = route(each, holders.getOrDefault(each.key(), List.of()));
            boolean inserts = each.write().isUpsert() && !holders.containsKey(each.key());
            if (route.isEmpty() || inserted.contains(each.key())) {
                break;
            }
            if (inserts) {
                inserted.add(each.key());
            }
            executor.reportWrite(each.plan(), each.write().statement().filter(), operation);
            window.routes().put(each.index(), route.get());
        }
        if (window.isEmpty()) {
            throw ErrorCode.OPERATION_FAILED.because("The first statement must be located on its own");
        }
        return window;
    }

    /** Returns the leading statements that have consecutive IDs. One can repeat an {@code _id} only if no filter has a further condition. */
    private List<Wanted> select(
            IntFunction<FilteredWrite> writes, NavigableSet<Integer> pending, int limit, Routing routing) {
        List<Wanted> wanted = new ArrayList<>();
        Set<KeyString> keys = new HashSet<>();
        int firstId = operation.options().statement(pending.first());
        boolean conditions = false;
        long filterBytes = 0;
        long bytes = 0;
        for (int index : pending) {
            Wanted next = wanted(index, writes.apply(index), routing).orElse(null);
            if (next == null || operation.options().statement(index) != firstId + wanted.size()) {
                break;
            }
            conditions |= next.hasConditions();
            filterBytes += next.write().statement().filter().size();
            // An upsert carries its new document as well.
            bytes += 2L * next.write().statement().raw().size();
            boolean repeats = !keys.add(next.key()) || keys.size() <= wanted.size();
            if ((conditions && repeats) || filterBytes > MAX_FILTER_BYTES || bytes > BatchWindow.MAX_BYTES) {
                break;
            }
            wanted.add(next);
            if (wanted.size() == limit) {
                break;
            }
        }
        return wanted;
    }

    private Optional<Wanted> wanted(int index, FilteredWrite write, Routing routing) {
        FilteredStatement statement = write.statement();
        if (statement.multi()
                || statement.filter().find("_id") == null
                || statement.collation().isPresent()
                || statement.sort().isPresent()
                || statement.hint().isPresent()) {
            return Optional.empty();
        }
        try {
            BsonValue id = FilterBounds.equalities(write.filter()).get(ID);
            RouterPlan plan = executor.planWrite(routing, write.query(), operation);
            if (id == null
                    || id.isArray()
                    || id.isRegularExpression()
                    || !(plan instanceof RouterPlan.LocateThenWrite)) {
                return Optional.empty();
            }
            return Optional.of(new Wanted(index, write, plan, id, Collation.SIMPLE.key(id)));
        } catch (CommandException invalid) {
            return Optional.empty();
        }
    }

    /** Returns the attempt that the shards have promised to accept, if the write is retryable. */
    private Optional<BsonTimestamp> checkNoneHasRun(List<Wanted> wanted, Set<ShardId> shards, Routing routing) {
        Operation.Options options = operation.options();
        if (options.txnNumber().isEmpty()) {
            return Optional.empty();
        }
        BsonTimestamp attempt = gather.times().next();
        HasRunRequest request = new HasRunRequest(
                options.lsid().orElseThrow(),
                options.txnNumber().getAsLong(),
                options.statement(wanted.getFirst().index()),
                wanted.size());
        RawDocument command = RouterTimestamp.ATTEMPT.addTo(request.toRaw(), attempt);
        List<ShardRequest> requests = shards.stream()
                .map(shard -> new ShardRequest(shard, command, Map.of(), true))
                .toList();
        for (RawDocument reply : gather.replies(routing.namespace().database(), requests, operation)) {
            if (reply.get("ran").asBoolean().getValue()) {
                throw ErrorCode.WRITE_CONFLICT.because("An earlier attempt of this retryable write has run");
            }
        }
        return Optional.of(attempt);
    }

    private List<ShardRequest> finds(List<Wanted> wanted, Set<ShardId> shards, Routing routing) {
        RawBuilder filter = new RawBuilder().openDocument("_id").openArray("$in");
        for (int i = 0; i < wanted.size(); i++) {
            filter.put(Integer.toString(i), wanted.get(i).id());
        }
        filter.close().close();
        if (wanted.stream().anyMatch(Wanted::hasConditions)) {
            filter.openArray("$or");
            for (int i = 0; i < wanted.size(); i++) {
                filter.put(
                        Integer.toString(i), wanted.get(i).write().statement().filter());
            }
            filter.close();
        }
        RawBuilder find = new RawBuilder()
                .put("find", routing.namespace().collection())
                .put("filter", filter.build())
                .put("projection", new RawBuilder().put("_id", 1).build())
                .put("batchSize", wanted.size() + 1)
                .put("singleBatch", true);
        RawCursor let = operation.request().find("let");
        if (let != null) {
            find.element(let);
        }
        RawDocument command = find.build();
        List<ShardRequest> requests = new ArrayList<>();
        for (ShardId shard : shards) {
            RawBuilder versioned = routing.addVersions(new RawBuilder(command.size() + 128).elements(command), shard);
            requests.add(new ShardRequest(shard, versioned.build(), Map.of(), true));
        }
        return requests;
    }

    private Map<KeyString, List<ShardId>> read(List<ShardRequest> finds, int most, Routing routing) {
        Map<KeyString, List<ShardId>> holders = new HashMap<>();
        List<RawDocument> replies = gather.replies(routing.namespace().database(), finds, operation);
        for (int i = 0; i < replies.size(); i++) {
            RawDocument found =
                    replies.get(i).find("cursor").document().find("firstBatch").document();
            if (found.count() > most) {
                throw ErrorCode.OPERATION_FAILED.because("A shard has several documents with one _id");
            }
            for (RawCursor document = found.cursor(); document.next(); ) {
                holders.computeIfAbsent(Collation.SIMPLE.key(document.document().find("_id")), _ -> new ArrayList<>())
                        .add(finds.get(i).shard());
            }
        }
        return holders;
    }

    /** Returns empty for a statement that must be located on its own, which also reports its errors. */
    private static Optional<Route> route(Wanted wanted, List<ShardId> holders) {
        FilteredWrite write = wanted.write();
        try {
            if (!holders.isEmpty()) {
                return holders.size() == 1
                        ? Optional.of(new Route.One(
                                holders.getFirst(),
                                write.matching(write.statement().filter())))
                        : Optional.empty();
            }
            if (!write.isUpsert()) {
                write.validate();
                return Optional.of(new Route.Nothing());
            }
            RoutingTable table = wanted.plan().routing().table().orElseThrow();
            ShardId owner = table.ownerOf(table.key().keyOf(write.newDocument(Collation.SIMPLE)));
            // A retry looks for the stored result only on the shards that the filter selects.
            return wanted.plan().shards().contains(owner)
                    ? Optional.of(new Route.One(owner, write.inserting(Collation.SIMPLE)))
                    : Optional.empty();
        } catch (CommandException invalid) {
            return Optional.empty();
        }
    }
}
