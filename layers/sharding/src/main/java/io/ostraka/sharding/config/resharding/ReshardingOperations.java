package io.ostraka.sharding.config.resharding;

import static io.ostraka.core.error.ErrorCode.RESHARD_COLLECTION_COMMITTED;
import static io.ostraka.core.error.ErrorCode.RESHARD_COLLECTION_IN_PROGRESS;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Generation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.sharding.catalog.CollectionRow;
import io.ostraka.sharding.catalog.ReshardPlan;
import io.ostraka.sharding.catalog.ReshardPlan.Purpose;
import io.ostraka.sharding.catalog.Reshardings;
import io.ostraka.sharding.catalog.RetainedLayout;
import io.ostraka.sharding.catalog.ShardRow;
import io.ostraka.sharding.config.services.ConfigServices;
import io.ostraka.sharding.ddl.Coordinator;
import io.ostraka.sharding.ddl.ReshardCollection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.bson.BsonDocument;

/**
 * Runs operations that replace a collection with a copy: resharding, moving and unsharding. Only one runs per
 * collection; an identical request waits for it.
 */
public final class ReshardingOperations {

    /**
     * What a copy will be like.
     *
     * @param parts its first chunks
     * @param zones the rows of {@code config.tags} it will have
     * @param simpleCollation whether the client knows that the order of a shard key is that of bytes
     */
    record Form(
            ShardKey key,
            List<ReshardPlan.Part> parts,
            List<BsonDocument> zones,
            boolean simpleCollation,
            Purpose purpose) {
        /** One chunk on one shard, which is never split. */
        static Form whole(ShardKey key, ShardId shard, Purpose purpose) {
            return new Form(
                    key,
                    List.of(new ReshardPlan.Part(key.lowestBound(), key.highestBound(), shard)),
                    List.of(),
                    true,
                    purpose);
        }
    }

    private final ConfigServices services;

    public ReshardingOperations(ConfigServices services) {
        this.services = services;
    }

    static BsonDocument id(Namespace namespace) {
        return Coordinator.id(ReshardCollection.TYPE, namespace.toString());
    }

    /**
     * Waits for a copy that was begun by the same request; empty if none is under way.
     *
     * @param body what was asked for
     * @throws CommandException 338 if another one is
     */
    public Optional<BsonDocument> joined(Namespace namespace, BsonDocument body, Operation operation) {
        // Read first: once the resharding has committed, the running operation can be its revert.
        Optional<CompletableFuture<BsonDocument>> result = services.driver().resultOf(id(namespace));
        Optional<BsonDocument> running = services.driver().running(id(namespace));
        if (running.isEmpty() || result.isEmpty()) {
            return Optional.empty();
        }
        Optional<CollectionRow> row = services.catalog().collection(namespace);
        if (!running.get().equals(body)
                || row.filter(RetainedLayout::wasReverted).isPresent()) {
            row.ifPresent(found -> RetainedLayout.reject(found, "reshard or move"));
            throw RESHARD_COLLECTION_IN_PROGRESS.because(
                    "'%s' is already being resharded or moved with different options. Wait for that to finish, or run sh.abortReshardCollection, sh.abortMoveCollection or sh.abortUnshardCollection.",
                    namespace);
        }
        return Optional.of(
                row.flatMap(RetainedLayout::of).isPresent()
                        ? new BsonDocument()
                        : services.driver().await(result.get(), operation));
    }

    /**
     * Copies a collection and puts the copy in its place.
     *
     * @param body what was asked for: who asks for the same again waits for the end
     */
    public BsonDocument run(CollectionRow row, Form form, BsonDocument body, Operation operation) {
        return run(row, current -> plan(current, form), body, operation);
    }

    ReshardPlan plan(CollectionRow row, Form form) {
        return new ReshardPlan(
                services.ids().uuid(),
                row.namespace(),
                row.uuid(),
                row.generation(),
                form.key,
                services.ids().uuid(),
                new Generation(services.ids().objectId(), services.store().tick()),
                form.parts,
                form.zones,
                form.simpleCollation,
                services.clock().wallMillis(),
                form.purpose,
                false,
                Optional.empty());
    }

    /** Plans again under the locks, because a global index build that finishes during the wait starts a new generation. */
    BsonDocument run(
            CollectionRow row, Function<CollectionRow, ReshardPlan> planner, BsonDocument body, Operation operation) {
        // A resharding may have started during the sampling.
        Optional<BsonDocument> same = joined(row.namespace(), body, operation);
        if (same.isPresent()) {
            return same.get();
        }
        Supplier<Coordinator> resharding = () -> new ReshardCollection(
                body,
                planner.apply(current(row)),
                services.catalog().shards().stream().map(ShardRow::id).toList());
        return services.driver().run(resharding.get(), resharding, operation);
    }

    private CollectionRow current(CollectionRow row) {
        return services.catalog()
                .collection(row.namespace())
                .filter(now -> now.uuid().equals(row.uuid())
                        && now.key().equals(row.key())
                        && now.isUnsplittable() == row.isUnsplittable())
                .orElseThrow(() -> ErrorCode.CONFLICTING_OPERATION_IN_PROGRESS.because(
                        "Collection '%s' was dropped or got another shard key during the operation. Retry the operation.",
                        row.namespace()));
    }

    /** Starts the critical section after the clone, even if recipients are behind. @throws CommandException 339, 340 */
    void commit(Namespace namespace, Purpose purpose) {
        ask(namespace, purpose, Reshardings.Ask.COMMIT);
    }

    /** Ends it, and waits until nothing is left of it. @throws CommandException 339 if none runs; 340 if it is too late */
    void abort(Namespace namespace, Purpose purpose, Operation operation) {
        Optional<CompletableFuture<BsonDocument>> result = services.driver().resultOf(id(namespace));
        ask(namespace, purpose, Reshardings.Ask.ABORT);
        Optional<CompletableFuture<BsonDocument>> aborting =
                result.or(() -> services.driver().resultOf(id(namespace)));
        if (aborting.isEmpty()) {
            return;
        }
        try {
            var _ = services.driver().await(aborting.get(), operation);
        } catch (CommandException ended) {
            operation.checkAlive();
            if (ended.code() == ErrorCode.MAX_TIME_MS_EXPIRED) {
                throw ended;
            }
            return;
        }
        throw RESHARD_COLLECTION_COMMITTED.because("The %s of '%s' was already committed", purpose.word(), namespace);
    }

    private void ask(Namespace namespace, Purpose purpose, Reshardings.Ask ask) {
        try {
            services.reshardings().ask(namespace, Set.of(purpose), ask);
        } catch (CommandException none) {
            if (services.catalog()
                    .collection(namespace)
                    .flatMap(RetainedLayout::of)
                    .isPresent()) {
                throw RESHARD_COLLECTION_COMMITTED.because(
                        "The resharding of '%s' has committed and is reversible. Run revertReshardCollection or finalizeReshardCollection.",
                        namespace);
            }
            if (services.reshardings().isAborting(id(namespace), purpose)) {
                if (ask == Reshardings.Ask.ABORT) {
                    return;
                }
                throw none;
            }
            boolean marked = services.catalog()
                    .collection(namespace)
                    .filter(Reshardings::isMarked)
                    .isPresent();
            if (marked || services.driver().running(id(namespace)).isEmpty()) {
                throw none;
            }
            throw RESHARD_COLLECTION_COMMITTED.because(
                    "The %s of '%s' is already finishing", purpose.word(), namespace);
        }
    }

    /**
     * Takes away a mark that nothing stands behind, as a restored catalog may have: a copy that runs is never without its
     * coordinator, which leaves nothing behind.
     *
     * @throws CommandException 338 if one runs
     */
    void cleanUp(Namespace namespace) {
        if (services.driver().running(id(namespace)).isPresent()) {
            services.catalog().collection(namespace).ifPresent(row -> RetainedLayout.reject(row, "clean up"));
            throw RESHARD_COLLECTION_IN_PROGRESS.because(
                    "Cannot clean up '%s' while it is being resharded. Run sh.abortReshardCollection, which "
                            + "also cleans up.",
                    namespace);
        }
        services.reshardings().unmark(namespace);
    }
}
