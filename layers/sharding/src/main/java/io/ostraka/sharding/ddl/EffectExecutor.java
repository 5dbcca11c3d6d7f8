package io.ostraka.sharding.ddl;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardId;
import io.ostraka.sharding.catalog.ClusterCatalog;
import io.ostraka.sharding.catalog.CollectionChanges;
import io.ostraka.sharding.catalog.CollectionRow;
import io.ostraka.sharding.catalog.Reshardings;
import io.ostraka.sharding.catalog.ShardRow;
import io.ostraka.sharding.lock.LockRequest;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Performs the shard requests and catalog writes that DDL coordinators ask for. Thread-safe. */
@NullMarked
final class EffectExecutor {
    private static final Logger LOG = LoggerFactory.getLogger(EffectExecutor.class);

    private final ClusterCatalog catalog;
    private final CollectionChanges changes;
    private final ReshardingEffects reshardings;
    private final DatabaseSteps databaseSteps;
    private final StepRunner runner;
    private final Operation background;
    private final CompletableFuture<Void> closed;

    EffectExecutor(
            ClusterCatalog catalog,
            DatabaseSteps databaseSteps,
            StepRunner runner,
            Operation background,
            CompletableFuture<Void> closed) {
        this.catalog = catalog;
        this.databaseSteps = databaseSteps;
        this.runner = runner;
        this.background = background;
        this.closed = closed;
        changes = new CollectionChanges(catalog);
        reshardings = new ReshardingEffects(new Reshardings(catalog), runner);
    }

    List<ShardId> currentShards() {
        return catalog.shards().stream().map(ShardRow::id).toList();
    }

    Event perform(Effect effect) {
        try {
            return switch (effect) {
                case Effect.Call(var step, var commands) -> new Event.Replied(step, runner.call(commands));
                case Effect.CallOwners(var step, var namespace, var generation, var command) -> {
                    Effect.Call toAll = Effect.Call.toAll(step, changes.owners(namespace, generation), command);
                    yield new Event.Replied(step, runner.call(toAll.commands()));
                }
                case Effect.Track(var step, var primary, var row, var chunks, var details) ->
                    runner.commit(step, () -> changes.track(primary, row, chunks, details));
                case Effect.ForgetCollections(var step, var database) ->
                    runner.commit(step, () -> forgetCollections(database));
                case Effect.Forget(var step, var namespace, var uuid) ->
                    runner.commit(step, () -> changes.drop(namespace, uuid));
                case Effect.Untrack(var step, var namespace, var uuid, var shard) ->
                    runner.commit(step, () -> changes.untrack(namespace, uuid, shard));
                case Effect.Rename(var step, var from, var to, var uuid, var replaced, var reservedOn) ->
                    runner.commit(step, () -> changes.rename(from, to, uuid, replaced, reservedOn));
                case Effect.Resharding resharding -> reshardings.perform(resharding);
                case Effect.Refine(var step, var namespace, var uuid, var key, var generation) ->
                    runner.commit(step, () -> changes.refine(namespace, uuid, key, generation));
                case Effect.MovePrimary(var step, var database, var from, var to, var onlyFromThere) ->
                    runner.commit(step, () -> databaseSteps.movePrimary(database, from, to, onlyFromThere));
                case Effect.DropDatabase(var step, var database) -> runner.commit(step, () -> dropDatabase(database));
                case Effect.ForgetDatabase(var step, var database) ->
                    runner.commit(step, () -> changes.dropDatabase(database));
                case Effect.Run(var step, var body) -> new Event.Returned(step, body.get());
            };
        } catch (CommandException e) {
            if (closed.isDone()) {
                throw e;
            }
            LogEvent.log(
                    LOG.atInfo(), 20_000_050, "DDL step {step} was rejected: {reason}", effect.step(), e.getMessage());
            return new Event.Refused(effect.step(), e);
        }
    }

    private void forgetCollections(String database) {
        for (CollectionRow listed : changes.tracked(database)) {
            try (var _ = catalog.locks().acquire(LockRequest.dropWithDatabase(listed.namespace()), background)) {
                // A resharding may have committed during the wait.
                catalog.collection(listed.namespace()).ifPresent(row -> changes.drop(row.namespace(), row.uuid()));
            }
        }
    }

    private void dropDatabase(String database) {
        try {
            catalog.locks().checkNoneStopped(database);
        } catch (CommandException stopped) {
            // Stops the sequence, which would otherwise retry a lock that this primary never releases.
            throw new IllegalStateException(stopped.getMessage(), stopped);
        }
        databaseSteps.dropDatabase(database);
    }
}
