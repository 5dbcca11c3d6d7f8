package io.ostraka.router.write;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.request.write.BulkWriteCombiner;
import io.ostraka.command.request.write.BulkWriteRequest;
import io.ostraka.command.request.write.BulkWriteRequest.Run;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardId;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.gather.ShardAnswer;
import io.ostraka.router.gather.ShardRequest;
import io.ostraka.router.gather.TargetCounters;
import io.ostraka.router.routing.Routing;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/** Sends the runs of a {@code bulkWrite} that belong to one shard in one request, whose operations share a disk sync. Thread-safe. */
@NullMarked
record MixedRuns(ClusterServices services, Parser parser) implements BulkWriteCombiner {
    /** Parses the statements of a run. */
    interface Parser {
        Statements parse(BulkWriteRequest.Kind kind, Fields fields, Operation operation);
    }

    @Override
    public Optional<Combined> combine(BulkWriteRequest request, List<Run> runs, Operation part) {
        Routing routing;
        try {
            routing = services.cache().get(runs.getFirst().namespace(), part);
        } catch (CommandException unavailable) {
            return Optional.of(Combined.NONE);
        }
        if (routing.isNowhere() || routing.timeSeries().isPresent()) {
            return Optional.empty();
        }
        ShardId shard = null;
        int count = 0;
        for (Run run : runs) {
            Optional<ShardId> owner = shardOf(request, run, routing, part);
            if (owner.isEmpty() || (shard != null && !shard.equals(owner.get()))) {
                break;
            }
            shard = owner.get();
            count++;
        }
        return shard == null || count < 2
                ? Optional.empty()
                : Optional.of(send(request, runs.subList(0, count), shard, routing, part));
    }

    /** Returns the one shard of a run, unless a statement needs work on the router. */
    private Optional<ShardId> shardOf(BulkWriteRequest request, Run run, Routing routing, Operation part) {
        RawDocument body = request.words(run);
        Operation ofRun = part.part(run.kind().command(), body, part.options());
        Statements statements;
        try {
            statements = parser.parse(run.kind(), BulkWriteRequest.fields(run, body), ofRun);
        } catch (CommandException invalid) {
            return Optional.empty();
        }
        boolean checksIds = !routing.idIndexes().isEmpty();
        if (run.kind() == BulkWriteRequest.Kind.INSERT
                && (!routing.globalIndexes().isEmpty()
                        || (checksIds && statements.insertsChosenId())
                        || run.statements().stream().anyMatch(document -> document.find("_id") == null))) {
            return Optional.empty();
        }
        Optional<ShardId> shard = Optional.empty();
        for (int i = 0; i < statements.size(); i++) {
            Optional<ShardId> next = statements.routeToOneShard(i, routing).map(Route.One::shard);
            boolean held = checksIds
                    && statements
                            .upsert(i)
                            .filter(write -> write.mayNameGeneratedId(body))
                            .isPresent();
            if (next.isEmpty() || held || (i > 0 && !next.equals(shard))) {
                return Optional.empty();
            }
            shard = next;
        }
        return shard;
    }

    private Combined send(BulkWriteRequest request, List<Run> runs, ShardId shard, Routing routing, Operation part) {
        List<RawDocument> ops = new ArrayList<>();
        for (Run run : runs) {
            run.indexes().forEach(index -> ops.add(request.opForShard(index)));
        }
        ShardRequest write = ShardBatch.request(
                request.forShard(routing.namespace()).elements(part.request()),
                Map.of("ops", ops),
                IntStream.range(0, ops.size()).boxed().toList(),
                routing,
                shard,
                part);
        ShardAnswer answer =
                services.gather().write("admin", List.of(write), part).getFirst();
        if (answer instanceof ShardAnswer.Failed(var _, var error)) {
            // A retryable write is safe to send again. A shard of DataFormat.FLOOR_RELEASE rejects the request's
            // option.
            if (error.hadNoEffect()
                    || part.options().txnNumber().isPresent()
                    || error.code() == ErrorCode.IDL_UNKNOWN_FIELD) {
                return Combined.NONE;
            }
            // A write error would claim that the later operations have not run.
            throw ErrorCode.location(error.number(), "%s", error.getMessage());
        }
        RawDocument reply = answer.replyOrThrow();
        List<Result> results = new ArrayList<>();
        RawDocument rows = reply.find("cursor").document().find("firstBatch").document();
        for (RawCursor each = rows.cursor(); each.next(); ) {
            RawDocument row = each.document();
            RawCursor modified = row.find("nModified");
            RawCursor upserted = row.find("upserted");
            results.add(new Result(
                    row.find("n").int32(),
                    modified == null ? 0 : modified.int32(),
                    upserted == null
                            ? Optional.empty()
                            : Optional.of(upserted.document().get("_id"))));
        }
        countTargets(runs, results.size(), shard, routing);
        return new Combined(results, Optional.ofNullable(reply.get("writeConcernError")));
    }

    private void countTargets(List<Run> runs, int operations, ShardId shard, Routing routing) {
        int left = operations;
        for (Run run : runs) {
            left -= run.statements().size();
            if (left >= 0) {
                services.gather()
                        .targets()
                        .count(TargetCounters.Kind.valueOf(run.kind().name()), routing, Set.of(shard));
            }
        }
    }
}
