package io.ostraka.sharding.config.shards;

import static io.ostraka.core.error.ErrorCode.ILLEGAL_OPERATION;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.spec.ShardingSpecs;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardId;
import io.ostraka.sharding.catalog.ShardRow;
import io.ostraka.sharding.config.balancer.MigrationBlocker;
import io.ostraka.sharding.config.services.ConfigServices;
import io.ostraka.sharding.stats.TransitionCounters;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import org.bson.BsonDocument;
import org.bson.BsonString;

/**
 * Commands that remove shards and transition to or from a dedicated config server.
 *
 * <pre>
 * { removeShard: shard }   →  { msg, state: "started" | "ongoing" | "completed", shard, remaining?, progress?, note?, blockers?, dbsToMove?, collectionsToMove? }
 * { transitionToDedicatedConfigServer: 1 }  →  the same for shard "config", and "pendingDataCleanup" before it is completed
 * { transitionFromDedicatedConfigServer: 1 }             →  { }   the config servers hold documents from now on, as shard "config"
 * </pre>
 *
 * The first two are asked again and again until they are completed. The steps one by one, as later releases have them:
 *
 * <pre>
 * { startShardDraining: shard }, { stopShardDraining: shard }, { commitShardRemoval: shard }  →  { }
 * { shardDrainingStatus: shard | 1 }, { getTransitionToDedicatedConfigServerStatus: 1 }       →  { state, remaining, … }
 * </pre>
 */
public final class DrainCommands {
    private final ConfigServices services;
    private final ShardDrainer draining;
    private final AddShardCommand adding;
    private final TransitionCounters transitions;

    public DrainCommands(
            ConfigServices services, ShardDrainer draining, AddShardCommand adding, TransitionCounters transitions) {
        this.transitions = transitions;
        this.services = services;
        this.draining = draining;
        this.adding = adding;
    }

    public List<Command<?>> all() {
        return List.of(
                ShardingSpecs.REMOVE_SHARD
                        .forwarded()
                        .withParser(fields -> new ShardId(fields.ownString()))
                        .handle((id, operation) -> remove(services.catalog().resolve(id), operation)),
                ShardingSpecs.TRANSITION_TO_DEDICATED_CONFIG_SERVER
                        .forwarded()
                        .withParser(_ -> ShardId.CONFIG)
                        .handle((id, operation) -> remove(id, operation)),
                ShardingSpecs.TRANSITION_FROM_DEDICATED_CONFIG_SERVER
                        .forwarded()
                        .withParser(_ -> 1)
                        .handle(this::becomeShard),
                step(ShardingSpecs.START_SHARD_DRAINING, (id, operation) -> {
                    boolean unused = draining.start(id, operation);
                }),
                step(ShardingSpecs.STOP_SHARD_DRAINING, draining::stop),
                step(ShardingSpecs.COMMIT_SHARD_REMOVAL, this::commit),
                ShardingSpecs.SHARD_DRAINING_STATUS
                        .forwarded()
                        .withParser(DrainCommands::named)
                        .handle(this::status),
                ShardingSpecs.GET_TRANSITION_TO_DEDICATED_CONFIG_SERVER_STATUS
                        .forwarded()
                        .withParser(_ -> Optional.of(ShardId.CONFIG))
                        .handle(this::status));
    }

    private Command<?> step(CommandSpec<Fields> spec, BiConsumer<ShardId, Operation> rule) {
        return spec.forwarded()
                .withParser(fields -> new ShardId(fields.ownString()))
                .handle((id, operation) -> {
                    rule.accept(services.catalog().resolve(id), operation);
                    return new BsonDocument();
                });
    }

    private static Optional<ShardId> named(Fields fields) {
        return fields.own().isNumber() ? Optional.empty() : Optional.of(new ShardId(fields.ownString()));
    }

    private BsonDocument becomeShard(int one, Operation operation) {
        boolean isShard = services.catalog().shards().stream()
                .anyMatch(shard -> shard.id().equals(ShardId.CONFIG));
        if (isShard) {
            draining.stop(ShardId.CONFIG, operation);
        } else {
            adding.addConfig(operation);
            transitions.joined();
        }
        return new BsonDocument();
    }

    private BsonDocument remove(ShardId id, Operation operation) {
        if (draining.start(id, operation)) {
            if (id.equals(ShardId.CONFIG)) {
                transitions.leaves();
            }
            List<MigrationBlocker> blockers = draining.blockers(id);
            return MigrationBlocker.putInto(told("draining started successfully", "started", id), blockers)
                    .append(
                            "note",
                            new BsonString(
                                    blockers.isEmpty()
                                            ? "run the command again to check progress"
                                            : MigrationBlocker.text(blockers)))
                    .append("dbsToMove", ShardDrainer.names(draining.databases(id)));
        }
        ShardDrainer.Left left = draining.complete(id, operation);
        if (left.isNothing()) {
            if (id.equals(ShardId.CONFIG)) {
                transitions.left();
            }
            return told("removeshard completed successfully", "completed", id);
        }
        if (id.equals(ShardId.CONFIG) && left.isCleaning()) {
            return told("waiting for data to be cleaned up", "pendingDataCleanup", id)
                    .append("pendingRangeDeletions", left.remaining().get(ShardDrainer.CLEANING));
        }
        BsonDocument reply = told("draining ongoing", "ongoing", id);
        draining.progress(id, operation).ifPresent(progress -> reply.append("progress", progress));
        return left.into(reply, draining.blockers(id));
    }

    private static BsonDocument told(String text, String state, ShardId id) {
        return new BsonDocument("msg", new BsonString(text))
                .append("state", new BsonString(state))
                .append("shard", new BsonString(id.name()));
    }

    private void commit(ShardId id, Operation operation) {
        ShardDrainer.Left left = draining.complete(id, operation);
        if (!left.isNothing()) {
            throw ILLEGAL_OPERATION.because(
                    "Shard '%s' still has %s. Wait until shardDrainingStatus reports that draining is complete.",
                    id, left.remaining());
        }
    }

    /** Of one shard, or of all that are draining: {@code {shards: {name: status …}}}. */
    private BsonDocument status(Optional<ShardId> id, Operation operation) {
        if (id.isPresent()) {
            return status(services.catalog().shard(services.catalog().resolve(id.get())), operation);
        }
        BsonDocument all = new BsonDocument();
        services.catalog().shards().stream()
                .filter(ShardRow::draining)
                .forEach(shard -> all.append(shard.id().name(), status(shard, operation)));
        return new BsonDocument("shards", all);
    }

    private BsonDocument status(ShardRow shard, Operation operation) {
        BsonDocument reply = new BsonDocument("shard", new BsonString(shard.id().name()));
        if (!shard.draining()) {
            return reply.append("state", new BsonString("notDraining"));
        }
        ShardDrainer.Left left = draining.left(shard.id(), operation);
        reply.append("state", new BsonString(left.isNothing() ? "drainingComplete" : "ongoing"));
        List<MigrationBlocker> blockers = left.isNothing() ? List.of() : draining.blockers(shard.id());
        if (!blockers.isEmpty()) {
            reply.append("obstacle", new BsonString(MigrationBlocker.text(blockers)));
        }
        draining.progress(shard.id(), operation).ifPresent(progress -> reply.append("progress", progress));
        return left.into(reply, blockers);
    }
}
