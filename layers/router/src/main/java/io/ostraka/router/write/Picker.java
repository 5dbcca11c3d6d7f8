package io.ostraka.router.write;

import io.ostraka.command.request.cluster.ShardWriteRequests.HasRunRequest;
import io.ostraka.command.request.write.FilteredStatement;
import io.ostraka.command.transaction.RouterTimestamp;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardId;
import io.ostraka.query.run.Metadata;
import io.ostraka.router.gather.MergeOrder;
import io.ostraka.router.gather.PlanExecutor;
import io.ostraka.router.gather.ReadForWrite;
import io.ostraka.router.gather.ReadTimes;
import io.ostraka.router.gather.ScatterGather;
import io.ostraka.router.gather.ShardAnswer;
import io.ostraka.router.gather.ShardRequest;
import io.ostraka.router.plan.RouterPlan;
import io.ostraka.router.routing.Routing;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import org.bson.BsonTimestamp;
import org.bson.BsonValue;

/** Finds, by a read on all shards concerned, the one document that a write of one document will touch. */
public final class Picker {
    /** A document and where it is. */
    public record Found(ShardId shard, RawDocument document) {
        /** The filter that matches this document alone, and only while the client's filter does. */
        public RawDocument filter(RawDocument client) {
            RawBuilder id = new RawBuilder();
            RawCursor own = document.find("_id");
            if (own != null) {
                id.openDocument("_id").value("$eq", own).close();
            }
            if (client.isEmpty()) {
                return id.build();
            }
            return new RawBuilder()
                    .openArray("$and")
                    .put("0", client)
                    .put("1", id.build())
                    .close()
                    .build();
        }
    }

    private final ScatterGather gather;
    private final PlanExecutor executor;

    Picker(ScatterGather gather, PlanExecutor executor) {
        this.gather = gather;
        this.executor = executor;
    }

    /**
     * The result of a pick.
     *
     * @param attempt for a retryable write, the attempt that the shards have promised to accept
     */
    public record Pick(Optional<Found> found, Optional<BsonTimestamp> attempt) {
        /** Makes a write fail on a shard that a later attempt has contacted. */
        public ShardRequest fence(ShardRequest write) {
            return attempt.map(time -> write.withCommand(RouterTimestamp.ATTEMPT.addTo(write.command(), time)))
                    .orElse(write);
        }
    }

    /**
     * Picks a document. If a shard has already run this retryable statement, the result is that shard with an empty
     * document: it answers any write under that statement ID with the stored result.
     *
     * @param upsertShard where an upsert would insert, which can be outside the filter's shards
     * @param place the statement's position in its command
     * @throws io.ostraka.core.error.CommandException StaleConfig if the routing table is outdated
     */
    Pick pick(
            RouterPlan plan,
            FilteredStatement statement,
            Optional<Supplier<ShardId>> upsertShard,
            int place,
            Operation operation) {
        Routing routing = plan.routing();
        Set<ShardId> targets = plan.shards();
        Optional<MergeOrder> order = MergeOrder.of(
                statement.sort().orElse(RawDocument.EMPTY), plan.selection().filter(), plan.collation());
        Function<Optional<BsonTimestamp>, List<ShardRequest>> findsAt =
                time -> executor.shardsToWrite(plan, time, operation).stream()
                        .map(shard -> new ShardRequest(
                                shard, find(routing, shard, statement, order.isPresent(), operation), Map.of(), true))
                        .toList();
        List<ShardRequest> finds = findsAt.apply(Optional.empty());
        boolean retryable = operation.options().txnNumber().isPresent() && !operation.isInTransaction();
        Optional<BsonTimestamp> attempt = retryable ? Optional.of(gather.times().next()) : Optional.empty();
        List<ShardRequest> requests = new ArrayList<>(finds);
        if (!operation.isInTransaction()) {
            requests.replaceAll(ReadForWrite::of);
        }
        if (attempt.isPresent()) {
            RawDocument hasRun = RouterTimestamp.ATTEMPT.addTo(hasRun(place, operation), attempt.get());
            targets.forEach(shard -> requests.add(new ShardRequest(shard, hasRun, Map.of(), true)));
        }
        String database = routing.namespace().database();
        List<ShardAnswer> answers = gather.ask(database, requests, operation);
        ScatterGather.throwStale(answers);
        for (ShardAnswer answer : answers.subList(finds.size(), answers.size())) {
            if (answer.replyOrThrow().get("ran").asBoolean().getValue()) {
                return new Pick(Optional.of(new Found(answer.shard(), RawDocument.EMPTY)), attempt);
            }
        }
        Optional<Found> found = firstInHintedIndex(
                database, requests, answers.subList(0, finds.size()), order, statement.hint(), operation);
        if ((found.isEmpty() || order.isPresent()) && targets.size() > 1 && !operation.isInTransaction()) {
            // Only a common snapshot finds a document that a shard key update is moving between shards.
            // The replies above have advanced this router's time past every acknowledged write.
            BsonTimestamp time = gather.times().next();
            List<ShardRequest> atOneTime = ReadTimes.at(time, findsAt.apply(Optional.of(time)));
            List<ShardAnswer> consistent = gather.ask(database, atOneTime, operation);
            found = firstInHintedIndex(database, atOneTime, consistent, order, statement.hint(), operation);
        }
        if (found.isEmpty()
                && statement.hint().isPresent()
                && upsertShard.flatMap(Picker::ifValid).isEmpty()) {
            checkHint(
                    database,
                    requests.subList(0, finds.size()),
                    statement.hint().get(),
                    operation);
        }
        return new Pick(found, attempt);
    }

    /** Rejects a hint that none of the shards accepts. For a write that reaches no shard, and so is not checked there. */
    private void checkHint(String database, List<ShardRequest> finds, BsonValue hint, Operation operation) {
        for (int i = 0; i < finds.size(); i++) {
            ShardAnswer answer = askWithHint(database, finds.get(i), hint, operation);
            boolean lacksIndex = answer instanceof ShardAnswer.Failed failed
                    && failed.error().code() == ErrorCode.BAD_VALUE;
            if (!lacksIndex || i == finds.size() - 1) {
                var _ = answer.replyOrThrow();
                return;
            }
        }
    }

    private ShardAnswer askWithHint(String database, ShardRequest find, BsonValue hint, Operation operation) {
        RawDocument command =
                new RawBuilder().elements(find.command()).put("hint", hint).build();
        return gather.ask(database, List.of(find.withCommand(command)), operation)
                .getFirst();
    }

    /**
     * Repeats the find with the hint on the shard that would receive the write, because a sparse or partial index can omit
     * its match. The other shards need not have the index.
     */
    private Optional<Found> firstInHintedIndex(
            String database,
            List<ShardRequest> finds,
            List<ShardAnswer> unhinted,
            Optional<MergeOrder> order,
            Optional<BsonValue> hint,
            Operation operation) {
        List<ShardAnswer> answers = new ArrayList<>(unhinted);
        Set<ShardId> hinted = new HashSet<>();
        Optional<Found> found = first(answers, order);
        while (hint.isPresent() && found.isPresent() && hinted.add(found.get().shard)) {
            int position = answers.stream().map(ShardAnswer::shard).toList().indexOf(found.get().shard);
            answers.set(position, askWithHint(database, finds.get(position), hint.get(), operation));
            found = first(answers, order);
        }
        return found;
    }

    private static Optional<Found> first(List<ShardAnswer> answers, Optional<MergeOrder> order) {
        Found best = null;
        for (ShardAnswer answer : answers) {
            RawCursor document = answer.replyOrThrow()
                    .find("cursor")
                    .document()
                    .find("firstBatch")
                    .document()
                    .cursor();
            if (document.next()) {
                Found found = new Found(answer.shard(), document.document());
                best = best == null || order.isPresent() && comesBefore(order.get(), found, best) ? found : best;
            }
        }
        return Optional.ofNullable(best);
    }

    private static RawDocument hasRun(int place, Operation operation) {
        return new HasRunRequest(
                        operation.options().lsid().orElseThrow(),
                        operation.options().txnNumber().orElseThrow(),
                        operation.options().statement(place),
                        1)
                .toRaw();
    }

    private static boolean comesBefore(MergeOrder order, Found one, Found other) {
        return Arrays.compareUnsigned(order.keyOf(one.document()), order.keyOf(other.document())) < 0;
    }

    private static RawDocument find(
            Routing routing, ShardId shard, FilteredStatement statement, boolean ordered, Operation operation) {
        RawDocument sort = statement.sort().orElse(RawDocument.EMPTY);
        RawBuilder find = new RawBuilder()
                .put("find", routing.namespace().collection())
                .put("filter", statement.filter())
                .put("limit", 1)
                .put("singleBatch", true);
        if (!sort.isEmpty()) {
            find.put("sort", sort);
        }
        Set<Metadata> told = Metadata.named(sort.toBson());
        if (!ordered) {
            find.openDocument("projection").put("_id", 1).close();
        } else if (!told.isEmpty()) {
            find.put("projection", Metadata.telling(told));
        }
        statement.collation().ifPresent(rules -> find.put("collation", rules));
        RawCursor let = operation.request().find("let");
        if (let != null) {
            find.element(let);
        }
        return routing.addVersions(find, shard).build();
    }

    /** An invalid new document is an error only if nothing matches. */
    private static Optional<ShardId> ifValid(Supplier<ShardId> upsertShard) {
        try {
            return Optional.of(upsertShard.get());
        } catch (CommandException invalid) {
            if (invalid.isOverload()) {
                throw invalid;
            }
            return Optional.empty();
        }
    }
}
