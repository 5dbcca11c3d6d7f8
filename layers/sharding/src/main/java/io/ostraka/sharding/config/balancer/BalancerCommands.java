package io.ostraka.sharding.config.balancer;

import static io.ostraka.core.error.ErrorCode.MAX_TIME_MS_EXPIRED;
import static io.ostraka.core.error.ErrorCode.NAMESPACE_NOT_SHARDED;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.spec.ShardingSpecs;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.time.Timeouts;
import io.ostraka.sharding.balancer.BalancerPolicy;
import io.ostraka.sharding.balancer.ClusterLoad;
import io.ostraka.sharding.balancer.ClusterState;
import io.ostraka.sharding.balancer.HotSpot;
import io.ostraka.sharding.balancer.LoadLedger;
import io.ostraka.sharding.catalog.CollectionRow;
import io.ostraka.sharding.catalog.ColocationGroup;
import io.ostraka.sharding.config.chunks.ChunkMigrations;
import io.ostraka.sharding.config.chunks.ShardSizes;
import io.ostraka.sharding.config.services.ConfigServices;
import io.ostraka.sharding.config.services.ShardingSettings;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonDouble;
import org.bson.BsonInt64;
import org.bson.BsonString;

/**
 * User commands that control the balancer and report its status.
 *
 * <pre>
 * { balancerStart: 1 }  →  { }
 * { balancerStop: 1 }   →  { }   after the running round has ended; 50 if maxTimeMS passes first
 * { balancerStatus: 1 } →  { mode: "full" | "off", inBalancerRound, numBalancerRounds, blockers?, recentDecisions? }
 * { balancerCollectionStatus: "db.coll", dryRun: bool? }
 *     → { chunkSize, balancerCompliant, firstComplianceViolation?, detail?, progress?, note?, blockers?, balanceByLoad, load?, plannedMoves? }
 * </pre>
 */
public final class BalancerCommands {

    private static final int DRY_RUN_ROUNDS = 20;

    private record StatusRequest(Namespace namespace, boolean dryRun) {}

    private final ConfigServices services;
    private final LoadInputs loads;
    private final Balancer balancer;
    private final ChunkMigrations moves;
    private final MigrationBlockers blockers;

    public BalancerCommands(
            ConfigServices services,
            Balancer balancer,
            ChunkMigrations moves,
            LoadInputs loads,
            MigrationBlockers blockers) {
        this.blockers = blockers;
        this.loads = loads;
        this.services = services;
        this.balancer = balancer;
        this.moves = moves;
    }

    public List<Command<?>> all() {
        return List.of(
                ShardingSpecs.BALANCER_START
                        .forwarded(CommandRequirements.Kind.WRITE)
                        .withParser(_ -> 1)
                        .handle(this::start),
                ShardingSpecs.BALANCER_STOP
                        .forwarded(CommandRequirements.Kind.WRITE)
                        .withParser(_ -> 1)
                        .handle(this::stop),
                ShardingSpecs.BALANCER_STATUS.forwarded().withParser(_ -> 1).handle(this::status),
                ShardingSpecs.BALANCER_COLLECTION_STATUS
                        .forwarded()
                        .withParser(fields ->
                                new StatusRequest(Namespace.parse(fields.ownString()), fields.bool("dryRun", false)))
                        .handle(this::collectionStatus));
    }

    private BsonDocument start(int one, Operation operation) {
        services.settings().switchBalancer(true);
        services.catalog().log("balancer.start", "", new BsonDocument());
        balancer.wake();
        return new BsonDocument();
    }

    private BsonDocument stop(int one, Operation operation) {
        services.settings().switchBalancer(false);
        services.catalog().log("balancer.stop", "", new BsonDocument());
        if (!balancer.awaitNoRound(
                operation.deadline().atMost(Timeouts.BALANCER_STOP.millis()).nanosLeft())) {
            throw MAX_TIME_MS_EXPIRED.because("The balancer is disabled, but waiting for its current round timed out");
        }
        return new BsonDocument();
    }

    private BsonDocument status(int one, Operation operation) {
        BsonDocument reply = new BsonDocument(
                        "mode", new BsonString(services.settings().balancerOn() ? "full" : "off"))
                .append("inBalancerRound", BsonBoolean.valueOf(balancer.isInRound()))
                .append("numBalancerRounds", new BsonInt64(balancer.rounds()));
        MigrationBlocker.putInto(reply, blockers.all());
        List<BsonDocument> decisions = balancer.recentDecisions();
        return decisions.isEmpty() ? reply : reply.append("recentDecisions", new BsonArray(decisions));
    }

    private BsonDocument collectionStatus(StatusRequest request, Operation operation) {
        Namespace namespace = request.namespace();
        ShardSizes.Survey survey = moves.sizes().askAll();
        ClusterState state = moves.clusterState(survey);
        ClusterState.Collection collection = state.collections().stream()
                .filter(each -> each.table().namespace().equals(namespace))
                .findFirst()
                .orElseThrow(() -> NAMESPACE_NOT_SHARDED.because("Collection '%s' is not sharded", namespace));
        Optional<CollectionRow> row = services.catalog().collection(namespace);
        ClusterLoad load = loads.load(state, request.dryRun() ? Set.of(collection.uuid()) : Set.of());
        BalancerPolicy.Plan status = BalancerPolicy.status(state, load, collection);
        List<MigrationBlocker> found = blockers.ofCollection(namespace, survey);
        boolean defragmenting = row.flatMap(CollectionRow::defragmentation).isPresent();
        boolean awaitsSplit = awaitsFirstSplit(state, collection);
        BsonDocument reply = new BsonDocument(
                        "chunkSize", new BsonDouble((double) collection.chunkBytes() / ShardingSettings.MEGABYTE))
                .append(
                        "balancerCompliant",
                        BsonBoolean.valueOf(!defragmenting
                                && status.moves().isEmpty()
                                && !awaitsSplit
                                && state.absent().isEmpty()));
        if (defragmenting) {
            reply.append("firstComplianceViolation", new BsonString("defragmentingChunks"))
                    .append("details", Defragmenter.details(services, row.orElseThrow()));
        } else if (!status.moves().isEmpty()) {
            BalancerPolicy.Move move = status.moves().getFirst();
            reply.append(
                            "firstComplianceViolation",
                            new BsonString(move.reason().word()))
                    .append("detail", new BsonString(move.detail()));
            if (move.reason() != BalancerPolicy.Reason.LOAD && state.absent().isEmpty()) {
                reply.append("progress", progress(state, collection));
            }
            // A drain ignores some blockers.
            List<MigrationBlocker> relevant = found.stream()
                    .filter(blocker -> move.reason() != BalancerPolicy.Reason.DRAINING
                            || blocker.shards().contains(move.from()))
                    .toList();
            if (!relevant.isEmpty()) {
                reply.append("note", new BsonString(MigrationBlocker.text(relevant)));
            }
        } else if (!state.absent().isEmpty()) {
            reply.append("firstComplianceViolation", new BsonString(MigrationBlockers.SHARD_UNAVAILABLE))
                    .append(
                            "detail",
                            new BsonString("Compliance is unknown, because these shards did not reply: "
                                    + survey.absent().keySet().stream()
                                            .map(ShardId::name)
                                            .collect(Collectors.joining(", "))));
        } else if (awaitsSplit) {
            reply.append("firstComplianceViolation", new BsonString(BalancerPolicy.Reason.IMBALANCE.word()))
                    .append("detail", new BsonString("The collection's only chunk has not been split yet."))
                    .append("progress", progress(state, collection));
        }
        MigrationBlocker.putInto(reply, found);
        reply.append(
                "balanceByLoad",
                BsonBoolean.valueOf(
                        row.filter(services.settings()::balancesByLoad).isPresent()));
        if (load.balanced().contains(collection.uuid())) {
            reply.append("load", describe(state, load, status.hotSpots()));
        }
        if (request.dryRun()) {
            reply.append(
                    "plannedMoves",
                    new BsonArray(BalancerPolicy.preview(state, load, DRY_RUN_ROUNDS).stream()
                            .filter(move -> move.collection().uuid().equals(collection.uuid()))
                            .map(move -> DecisionLog.describe(
                                    move, loads.bounds(collection, move.part().range(), load.samples())))
                            .toList()));
        }
        return reply;
    }

    /** No move can be planned for a large collection that was just sharded, although it is not balanced. */
    private boolean awaitsFirstSplit(ClusterState state, ClusterState.Collection collection) {
        return collection.table().size() == 1
                && collection.jumbo().isEmpty()
                && services.settings().autosplit()
                && BalancerPolicy.bytesToMove(state, collection) > collection.chunkBytes();
    }

    /** The leader of a colocation group reports for all members. */
    private BsonDocument progress(ClusterState state, ClusterState.Collection collection) {
        Namespace namespace = collection.table().namespace();
        List<Namespace> members = ColocationGroup.of(services.catalog(), namespace)
                .map(group ->
                        group.members().stream().map(CollectionRow::namespace).toList())
                .orElse(List.of(namespace));
        return services.moves()
                .progress(
                        migration -> members.contains(migration.namespace()),
                        BalancerPolicy.bytesToMove(state, collection));
    }

    private static BsonDocument describe(ClusterState state, ClusterLoad load, List<HotSpot> hotSpots) {
        LoadLedger ledger = new LoadLedger(state, load);
        BsonDocument rates = new BsonDocument();
        state.shards()
                .forEach(shard -> rates.put(shard.id().name(), new BsonDouble(Math.rint(ledger.rate(shard.id())))));
        return new BsonDocument("operationsPerSecond", rates)
                .append(
                        "hotSpots",
                        new BsonArray(
                                hotSpots.stream().map(DecisionLog::describe).toList()))
                .append(
                        "unsampledShards",
                        new BsonArray(load.unsampled().stream()
                                .map(shard -> new BsonString(shard.name()))
                                .toList()));
    }
}
