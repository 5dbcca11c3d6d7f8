package io.ostraka.server.recovery;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.spec.ShardingSpecs;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.bson.Records;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Async;
import io.ostraka.core.operation.Operation;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.server.recovery.RecoveryPlan.Step;
import io.ostraka.wire.client.ClusterClient;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@code recoverCluster} on a router. Each call starts from what the members hold now, so it can be repeated. Single use.
 *
 * <pre>
 * { recoverCluster: "plan", lost: [name]? }  →  RecoveryPlan
 * { recoverCluster: "apply", lost: [name] }  →  Outcome
 * { recoverCluster: "check", lost: [name] }  →  RecoveryCheck.Report
 * </pre>
 */
@NullMarked
public final class ClusterRecovery {
    private static final long STATE_TIMEOUT_MILLIS = 5_000;

    /** Covers the replay of a long Raft log. */
    private static final long STEP_TIMEOUT_MILLIS = 600_000;

    /** The result of {@code apply}, which changes nothing if the plan has refusals. */
    public record Outcome(RecoveryPlan plan, List<String> recovered, List<String> failures) {}

    private record Request(String action, List<String> lost) {
        static Request parse(Fields fields) {
            String action = fields.ownString();
            List<String> lost = new ArrayList<>();
            for (BsonValue name : fields.has("lost") ? fields.array("lost") : List.<BsonValue>of()) {
                if (!name.isString() || name.asString().getValue().isEmpty()) {
                    throw ErrorCode.BAD_VALUE.because("recoverCluster: lost must list localities or addresses");
                }
                lost.add(name.asString().getValue());
            }
            if (!Set.of("plan", "apply", "check").contains(action)) {
                throw ErrorCode.BAD_VALUE.because("recoverCluster takes 'plan', 'apply' or 'check', not '%s'", action);
            }
            if (lost.isEmpty() && !action.equals("plan")) {
                throw ErrorCode.BAD_VALUE.because(
                        "recoverCluster: '%s' needs the lost localities or hosts in lost", action);
            }
            return new Request(action, lost);
        }
    }

    private final ClusterClient client;
    private final Survey survey;
    private final Operation operation;
    private final Map<String, String> primaries = new ConcurrentHashMap<>();
    private final Set<String> recovered = new ConcurrentSkipListSet<>();
    private final Set<String> failures = new ConcurrentSkipListSet<>();

    private ClusterRecovery(ClusterClient client, Survey survey, Operation operation) {
        this.client = client;
        this.survey = survey;
        this.operation = operation;
        for (Survey.ReplicaSet set : survey.sets()) {
            survey.primaryOf(set).ifPresent(primary -> primaries.put(set.name(), primary));
        }
    }

    public static Command<?> command(ClusterServices services, ClusterClient client) {
        return ShardingSpecs.RECOVER_CLUSTER.withParser(Request::parse).handle((request, operation) -> {
            Survey survey = new Surveyor(client, operation).take(services);
            return switch (request.action()) {
                case "plan" -> Records.encode(RecoveryPlanner.plan(survey, request.lost()));
                case "apply" -> Records.encode(new ClusterRecovery(client, survey, operation).apply(request.lost()));
                default -> Records.encode(new RecoveryCheck(services, client, survey, operation).run(request.lost()));
            };
        });
    }

    private Outcome apply(List<String> lost) {
        RecoveryPlan plan = RecoveryPlanner.plan(survey, lost);
        if (!plan.refusals().isEmpty()) {
            return new Outcome(plan, List.of(), List.of());
        }
        String config = survey.sets().getFirst().name();
        List<CompletableFuture<Void>> shards = new ArrayList<>();
        for (Step step : plan.steps()) {
            if (!step.replicaSet().equals(config)) {
                shards.add(Async.run("recover-shard", () -> carryOut(step, primaries.get(config), new BsonDocument())));
            }
        }
        shards.forEach(operation::await);
        for (Step step : plan.steps()) {
            // The config servers compare themselves with all shards only once, so they wait for a repetition.
            if (step.replicaSet().equals(config) && failures.isEmpty()) {
                carryOut(step, null, shardStates());
            }
        }
        return new Outcome(plan, List.copyOf(recovered), List.copyOf(failures));
    }

    private void carryOut(Step step, @Nullable String configPrimary, BsonDocument shardStates) {
        String group =
                Objects.requireNonNull(survey.copies().get(step.source())).group();
        SurvivorCommands.Request request = new SurvivorCommands.Request(
                group, step.survivors(), step.lost(), step.mayLoseWrites(), configPrimary, shardStates);
        try {
            var _ = call(
                    step.source(),
                    new BsonDocument(SurvivorCommands.RECOVER, Records.encode(request)),
                    STEP_TIMEOUT_MILLIS);
            primaries.put(step.replicaSet(), step.source());
            recovered.add(step.replicaSet());
        } catch (CommandException e) {
            operation.checkAlive();
            failures.add(step.replicaSet() + ": " + e.getMessage());
        }
    }

    /** Omits a shard that has no primary or does not reply, which the check then reports as not compared. */
    private BsonDocument shardStates() {
        BsonDocument states = new BsonDocument();
        for (Survey.ReplicaSet set : survey.sets()) {
            String primary = primaries.get(set.name());
            if (!set.config() && primary != null) {
                try {
                    BsonDocument state =
                            call(primary, new BsonDocument("shardingState", new BsonInt32(1)), STATE_TIMEOUT_MILLIS);
                    state.keySet().retainAll(Set.of("ownedRanges", "versions"));
                    if (state.containsKey("ownedRanges")) {
                        states.put(set.shard(), state);
                    }
                } catch (CommandException unreachable) {
                    operation.checkAlive();
                }
            }
        }
        return states;
    }

    private BsonDocument call(String address, BsonDocument command, long millis) {
        return client.run(
                        address,
                        "admin",
                        RawDocument.of(command),
                        operation.task(
                                command.getFirstKey(), operation.deadline().atMost(millis)))
                .toBson();
    }
}
