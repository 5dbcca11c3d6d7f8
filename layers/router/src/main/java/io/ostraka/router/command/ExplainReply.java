package io.ostraka.router.command;

import io.ostraka.command.admin.ProcessInfo;
import io.ostraka.command.request.read.ExplainRequest;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardId;
import io.ostraka.query.pipeline.Pipeline;
import io.ostraka.query.stage.Stage;
import io.ostraka.router.plan.RouterPlan;
import io.ostraka.router.plan.RouterQuery;
import io.ostraka.router.remote.Shards;
import io.ostraka.router.routing.RoutingCache;
import io.ostraka.router.watch.StreamSpec;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonNull;
import org.bson.BsonString;
import org.bson.BsonValue;

/** Puts shards' explanations together in the shapes a router answers with. */
final class ExplainReply {
    /** What is explained, as far as the router's own stage depends on it. */
    enum Kind {
        READ,
        SORTED,
        WRITE
    }

    private final Shards registry;
    private final RoutingCache cache;
    private final ProcessInfo process;

    ExplainReply(Shards registry, RoutingCache cache, ProcessInfo process) {
        this.registry = registry;
        this.cache = cache;
        this.process = process;
    }

    RawDocument command(
            Kind kind, RouterPlan plan, List<RawDocument> answers, ExplainRequest request, Operation operation) {
        String stage = stage(kind, plan);
        BsonArray plans = new BsonArray();
        BsonArray executions = new BsonArray();
        long[] totals = new long[4];
        Iterator<ShardId> shards = plan.shards().iterator();
        for (RawDocument answer : answers) {
            ShardId shard = shards.next();
            BsonDocument explained = answer.toBson();
            plans.add(plan(shard, explained, operation));
            if (explained.isDocument("executionStats")) {
                executions.add(execution(shard, explained.getDocument("executionStats"), totals));
            }
        }
        BsonDocument winning = new BsonDocument("stage", new BsonString(stage)).append("shards", plans);
        winning.putAll(TargetingExplanation.of(plan.selection(), true, cache, operation));
        BsonDocument reply = new BsonDocument(
                "queryPlanner",
                new BsonDocument("mongosPlannerVersion", new BsonInt32(1)).append("winningPlan", winning));
        if (request.verbosity() != ExplainRequest.Verbosity.QUERY_PLANNER) {
            reply.append("executionStats", executionStats(stage, executions, totals));
        }
        return RawDocument.of(closing(reply, request.command()));
    }

    private static String stage(Kind kind, RouterPlan plan) {
        return switch (kind) {
            case WRITE -> "SHARD_WRITE";
            case READ -> plan instanceof RouterPlan.Scatter ? "SHARD_MERGE" : "SINGLE_SHARD";
            case SORTED -> plan instanceof RouterPlan.Scatter ? "SHARD_MERGE_SORT" : "SINGLE_SHARD";
        };
    }

    private BsonDocument plan(ShardId shard, BsonDocument explained, Operation operation) {
        BsonDocument plan = new BsonDocument("explainVersion", explained.get("explainVersion", new BsonString("1")))
                .append("shardName", new BsonString(shard.name()))
                .append(
                        "connectionString",
                        new BsonString(registry.get(shard, operation).connectionString()))
                .append("serverInfo", explained.get("serverInfo", new BsonDocument()));
        plan.putAll(explained.getDocument("queryPlanner", new BsonDocument()));
        return plan;
    }

    private static BsonDocument execution(ShardId shard, BsonDocument stats, long[] totals) {
        String[] names = {"nReturned", "executionTimeMillis", "totalKeysExamined", "totalDocsExamined"};
        for (int i = 0; i < names.length; i++) {
            long value = stats.isNumber(names[i]) ? stats.getNumber(names[i]).longValue() : 0;
            totals[i] = i == 1 ? Math.max(totals[i], value) : totals[i] + value; // shards run side by side
        }
        BsonDocument execution = new BsonDocument("shardName", new BsonString(shard.name()))
                .append("executionSuccess", stats.get("executionSuccess", BsonBoolean.TRUE));
        stats.forEach((name, value) -> {
            if (!name.equals("allPlansExecution")) {
                execution.putIfAbsent(name, value);
            }
        });
        return execution;
    }

    private static BsonDocument executionStats(String stage, BsonArray executions, long[] totals) {
        BsonDocument stages = totals(new BsonDocument("stage", new BsonString(stage)), totals)
                .append("totalChildMillis", new BsonInt64(totals[1]))
                .append("shards", executions);
        return totals(new BsonDocument(), totals).append("executionStages", stages);
    }

    private static BsonDocument totals(BsonDocument into, long[] totals) {
        return into.append("nReturned", number(totals[0]))
                .append("executionTimeMillis", number(totals[1]))
                .append("totalKeysExamined", number(totals[2]))
                .append("totalDocsExamined", number(totals[3]));
    }

    private static BsonValue number(long value) {
        return value <= Integer.MAX_VALUE ? new BsonInt32((int) value) : new BsonInt64(value);
    }

    RawDocument aggregate(
            RouterQuery.Aggregate query,
            RouterPlan plan,
            List<RawDocument> answers,
            RawDocument sent,
            Operation operation) {
        Optional<Pipeline.Split> split =
                plan instanceof RouterPlan.SplitPipeline parts ? Optional.of(parts.split()) : Optional.empty();
        BsonDocument reply = new BsonDocument("mergeType", new BsonString("mongos"));
        reply.append(
                "splitPipeline",
                split.<BsonValue>map(halves -> new BsonDocument(
                                        "shardsPart",
                                        Stage.toBson(halves.shards().stages()))
                                .append("mergerPart", mergerPart(halves)))
                        .orElse(BsonNull.VALUE));
        if (split.isEmpty()) {
            reply.remove("mergeType");
        }
        reply.putAll(TargetingExplanation.of(
                plan.selection(), query.pipeline().search().isEmpty(), cache, operation));
        if (!reply.containsKey("whyBroadcast")) {
            new JoinBroadcasts(cache, plan.routing().namespace().database(), operation)
                    .firstReason(query.stages(), query.collation())
                    .ifPresent(why -> reply.append("whyBroadcast", new BsonString(why)));
        }
        BsonDocument shards = new BsonDocument();
        Iterator<ShardId> names = plan.shards().iterator();
        for (RawDocument answer : answers) {
            ShardId shard = names.next();
            BsonDocument explained = answer.toBson();
            BsonDocument shown = new BsonDocument(
                    "host", new BsonString(registry.get(shard, operation).primary()));
            for (String part : List.of("explainVersion", "queryPlanner", "executionStats", "stages")) {
                if (explained.containsKey(part)) {
                    shown.append(part, explained.get(part));
                }
            }
            shards.append(shard.name(), shown);
        }
        return RawDocument.of(closing(reply.append("shards", shards), sent));
    }

    /** Explains a pipeline that has no collection, and so runs wholly on the router. */
    RawDocument onRouter(Pipeline pipeline, RawDocument command) {
        BsonDocument router = new BsonDocument("host", new BsonString(process.host()))
                .append("stages", Stage.toBson(pipeline.stages()));
        return RawDocument.of(
                closing(new BsonDocument("splitPipeline", BsonNull.VALUE).append("mongos", router), command));
    }

    RawDocument changeStream(StreamSpec stream, Set<ShardId> read, RawDocument command, Operation operation) {
        List<BsonDocument> pipeline =
                stream.request().pipeline().stream().map(RawDocument::toBson).toList();
        BsonArray onShards = new BsonArray(pipeline.subList(0, 1));
        stream.shardStages().forEach(stage -> onShards.add(stage.toBson()));
        BsonArray onRouter = new BsonArray(List.of(BsonDocument.parse("{$mergeCursors: {sort: {_id: 1}}}")));
        if (stream.routerStages().isPresent()) {
            onRouter.addAll(pipeline.subList(1, pipeline.size()));
        }
        BsonDocument shards = new BsonDocument();
        for (ShardId shard : new TreeSet<>(read)) {
            String host = registry.get(shard, operation).primary();
            shards.append(shard.name(), new BsonDocument("host", new BsonString(host)));
        }
        BsonDocument reply = new BsonDocument("mergeType", new BsonString("mongos"))
                .append("splitPipeline", new BsonDocument("shardsPart", onShards).append("mergerPart", onRouter))
                .append("shards", shards);
        return RawDocument.of(closing(reply, command));
    }

    private static BsonArray mergerPart(Pipeline.Split split) {
        BsonDocument merge = new BsonDocument();
        split.mergeOrder()
                .ifPresent(order -> merge.append("sort", order.toDocument().toBson()));
        BsonArray part = new BsonArray();
        part.add(new BsonDocument("$mergeCursors", merge));
        part.addAll(Stage.toBson(split.routerAfterMerge().stages()));
        return part;
    }

    private BsonDocument closing(BsonDocument reply, RawDocument command) {
        int colon = process.host().lastIndexOf(':');
        BsonDocument server = new BsonDocument(
                        "host", new BsonString(process.host().substring(0, Math.max(0, colon))))
                .append("port", new BsonInt32(Integer.parseInt(process.host().substring(colon + 1))))
                .append("version", new BsonString(ProcessInfo.COMPATIBLE_VERSION))
                .append("gitVersion", new BsonString(process.git()));
        return reply.append("serverInfo", server)
                .append("serverParameters", new BsonDocument())
                .append(
                        "command",
                        io.ostraka.router.gather.Forward.without(command, java.util.Set.of())
                                .build()
                                .toBson());
    }
}
