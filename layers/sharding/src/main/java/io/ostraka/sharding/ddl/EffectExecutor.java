package io.ostraka.sharding.ddl;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.placement.Namespace;
import io.ostraka.sharding.catalog.CatalogStore;
import io.ostraka.sharding.catalog.CollectionChanges;
import io.ostraka.sharding.catalog.CollectionRow;
import io.ostraka.sharding.catalog.MovePlan;
import io.ostraka.sharding.catalog.MovePlans;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Performs the shard requests and catalog writes that DDL coordinators ask for. Thread-safe. */
@NullMarked
final class EffectExecutor {
    private static final Logger LOG = LoggerFactory.getLogger(EffectExecutor.class);

    private final CatalogStore store;
    private final CollectionChanges changes;
    private final ReshardingEffects reshardings;
    private final MovePlans plans;
    private final StepRunner runner;
    private final DdlLocks locks;
    private final CompletableFuture<Void> closed;

    private volatile Jobs jobs = (_, _, _, _) -> {
        throw new IllegalStateException("carryOutBy was not called");
    };

    private volatile Consumer<String> dropDatabase = _ -> {
        throw new IllegalStateException("carryOutBy was not called");
    };

    EffectExecutor(
            CatalogStore store,
            CollectionChanges changes,
            ReshardingEffects reshardings,
            MovePlans plans,
            StepRunner runner,
            DdlLocks locks,
            CompletableFuture<Void> closed) {
        this.store = store;
        this.changes = changes;
        this.reshardings = reshardings;
        this.plans = plans;
        this.runner = runner;
        this.locks = locks;
        this.closed = closed;
    }

    void carryOutBy(Jobs procedures, Consumer<String> dropDatabase) {
        this.dropDatabase = dropDatabase;
        jobs = procedures;
    }

    Event perform(Effect effect) {
        try {
            return switch (effect) {
                case Effect.Call(var step, var commands) -> new Event.Replied(step, runner.call(commands));
                case Effect.CallOwners(var step, var namespace, var generation, var command) -> {
                    refuseWhileCopied(namespace);
                    Effect.Call toAll = Effect.Call.toAll(step, changes.owners(namespace, generation), command);
                    yield new Event.Replied(step, runner.call(toAll.commands()));
                }
                case Effect.SettleMoves(var step, var namespace) -> {
                    settle(namespace);
                    yield new Event.Committed(step);
                }
                case Effect.Track(var step, var primary, var row, var chunks, var details) ->
                    runner.commit(step, () -> changes.track(primary, row, chunks, details));
                case Effect.ForgetCollections(var step, var database) -> {
                    for (CollectionRow row : changes.tracked(database)) {
                        var _ = commit(step, List.of(row.namespace()), () -> changes.drop(row.namespace(), row.uuid()));
                    }
                    yield new Event.Committed(step);
                }
                case Effect.Forget(var step, var namespace, var uuid) ->
                    commit(step, List.of(namespace), () -> changes.drop(namespace, uuid));
                case Effect.Untrack(var step, var namespace, var uuid, var shard) ->
                    commit(step, List.of(namespace), () -> changes.untrack(namespace, uuid, shard));
                case Effect.Rename(var step, var from, var to, var uuid, var replaced, var reservedOn) ->
                    commit(step, List.of(from, to), () -> changes.rename(from, to, uuid, replaced, reservedOn));
                case Effect.Resharding resharding -> reshardings.perform(resharding);
                case Effect.Refine(var step, var namespace, var uuid, var key, var generation) ->
                    commit(step, List.of(namespace), () -> changes.refine(namespace, uuid, key, generation));
                case Effect.MovePrimary(var step, var database, var from, var to, var onlyFromThere) ->
                    runner.commit(step, () -> jobs.movePrimary(database, from, to, onlyFromThere));
                case Effect.DropDatabase(var step, var database) -> runner.commit(step, () -> runDropSteps(database));
                case Effect.ForgetDatabase(var step, var database) ->
                    runner.commit(step, () -> changes.dropDatabase(database));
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

    void checkCanDrop(String database) {
        locks.checkNotRetained(List.of(database, MovePrimary.lockName(database)));
    }

    private void runDropSteps(String database) {
        try {
            checkCanDrop(database);
        } catch (CommandException retained) {
            // Stops the sequence, which would otherwise retry a lock that this primary never releases.
            throw new IllegalStateException(retained.getMessage(), retained);
        }
        dropDatabase.accept(database);
    }

    private Event commit(String step, List<Namespace> namespaces, Runnable write) {
        return runner.commit(
                step,
                () -> betweenMigrations(namespaces, () -> {
                    write.run();
                    return true;
                }));
    }

    <T> T betweenMigrations(Collection<Namespace> namespaces, Supplier<T> write) {
        while (true) {
            Optional<T> result = plans.unlessMigrating(namespaces, write);
            if (result.isPresent()) {
                return result.get();
            }
            namespaces.forEach(this::settle);
        }
    }

    /** Until the last shard has put the copy in its place, not all have the same collection. */
    private void refuseWhileCopied(Namespace namespace) {
        if (store.get(CoordinatorDriver.COORDINATORS, Coordinator.id(ReshardCollection.TYPE, namespace.toString()))
                .isPresent()) {
            throw ErrorCode.RESHARD_COLLECTION_IN_PROGRESS.because(
                    "Cannot change the options or indexes of '%s' while it is being resharded", namespace);
        }
    }

    /** Every undecided plan of the collection is aborted; decided ones are waited for. */
    void settle(Namespace namespace) {
        StepRunner.Backoff pauses = runner.new Backoff();
        while (true) {
            List<MovePlan> left = plans.of(namespace);
            if (left.isEmpty()) {
                return;
            }
            left.forEach(plan -> plans.settle(plan.id(), "a DDL operation is running on the collection"));
            pauses.pause();
        }
    }
}
