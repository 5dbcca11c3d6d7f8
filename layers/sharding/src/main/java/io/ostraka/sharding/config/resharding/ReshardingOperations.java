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
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Ids;
import io.ostraka.sharding.catalog.CatalogStore;
import io.ostraka.sharding.catalog.ClusterCatalog;
import io.ostraka.sharding.catalog.CollectionRow;
import io.ostraka.sharding.catalog.ReshardPlan;
import io.ostraka.sharding.catalog.ReshardPlan.Purpose;
import io.ostraka.sharding.catalog.Reshardings;
import io.ostraka.sharding.catalog.RetainedLayout;
import io.ostraka.sharding.catalog.ShardRow;
import io.ostraka.sharding.ddl.Coordinator;
import io.ostraka.sharding.ddl.CoordinatorDriver;
import io.ostraka.sharding.ddl.ReshardCollection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/**
 * Runs operations that replace a collection with a copy: resharding, moving and unsharding. Only one runs per
 * collection; an identical request waits for it.
 */
@NullMarked
public final class ReshardingOperations {

    /**
     * The layout of the new collection.
     *
     * @param parts the initial chunks
     * @param zones the documents for {@code config.tags}
     * @param simpleCollation whether the client has specified the simple collation for the shard key
     */
    record Layout(
            ShardKey key,
            List<ReshardPlan.Part> parts,
            List<BsonDocument> zones,
            boolean simpleCollation,
            Purpose purpose) {
        /** One chunk on one shard, which is never split. */
        static Layout whole(ShardKey key, ShardId shard, Purpose purpose) {
            return new Layout(
                    key,
                    List.of(new ReshardPlan.Part(
                            key.bounds().min(), key.bounds().max(), shard)),
                    List.of(),
                    true,
                    purpose);
        }
    }

    private final ClusterCatalog catalog;
    private final CatalogStore store;
    private final Reshardings reshardings;
    private final CoordinatorDriver driver;
    private final Clock clock;
    private final Ids ids;

    public ReshardingOperations(
            ClusterCatalog catalog,
            CatalogStore store,
            Reshardings reshardings,
            CoordinatorDriver driver,
            Clock clock,
            Ids ids) {
        this.catalog = catalog;
        this.store = store;
        this.reshardings = reshardings;
        this.driver = driver;
        this.clock = clock;
        this.ids = ids;
    }

    static BsonDocument id(Namespace namespace) {
        return Coordinator.id(ReshardCollection.TYPE, namespace.toString());
    }

    /**
     * Waits for a running operation with the same request {@code body}, and returns its reply; empty if none is running. Throws
     * ReshardCollectionInProgress if a different one is running.
     */
    public Optional<BsonDocument> joinRunning(Namespace namespace, BsonDocument body, Operation operation) {
        // Read first: once the resharding has committed, the running operation can be its revert.
        Optional<CompletableFuture<BsonDocument>> result = driver.resultOf(id(namespace));
        Optional<BsonDocument> running = driver.running(id(namespace));
        if (running.isEmpty() || result.isEmpty()) {
            return Optional.empty();
        }
        Optional<CollectionRow> row = catalog.collection(namespace);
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
                        : driver.await(result.get(), operation));
    }

    /** Replaces a collection with a copy. A later request with the same {@code body} waits for this one. */
    public BsonDocument run(CollectionRow row, Layout layout, BsonDocument body, Operation operation) {
        return run(row, current -> plan(current, layout), body, operation);
    }

    ReshardPlan plan(CollectionRow row, Layout layout) {
        return new ReshardPlan(
                ids.uuid(),
                row.namespace(),
                row.uuid(),
                row.generation(),
                layout.key,
                ids.uuid(),
                new Generation(ids.objectId(), store.tick()),
                layout.parts,
                layout.zones,
                layout.simpleCollation,
                clock.wallMillis(),
                layout.purpose,
                false,
                Optional.empty());
    }

    /** Plans again under the locks, because a global index build that finishes during the wait starts a new generation. */
    BsonDocument run(
            CollectionRow row, Function<CollectionRow, ReshardPlan> planner, BsonDocument body, Operation operation) {
        // A resharding may have started during the sampling.
        Optional<BsonDocument> same = joinRunning(row.namespace(), body, operation);
        if (same.isPresent()) {
            return same.get();
        }
        Supplier<Coordinator> resharding = () -> new ReshardCollection(
                body,
                planner.apply(current(row)),
                catalog.shards().stream().map(ShardRow::id).toList());
        return driver.run(resharding.get(), resharding, operation);
    }

    private CollectionRow current(CollectionRow row) {
        return catalog.collection(row.namespace())
                .filter(now -> now.uuid().equals(row.uuid())
                        && now.key().equals(row.key())
                        && now.isUnsplittable() == row.isUnsplittable())
                .orElseThrow(() -> ErrorCode.CONFLICTING_OPERATION_IN_PROGRESS.because(
                        "Collection '%s' was dropped or got another shard key during the operation. Retry the operation.",
                        row.namespace()));
    }

    /** Starts the critical section after the clone, even if recipients are behind. Fails as {@link #abort} does. */
    void commit(Namespace namespace, Purpose purpose) {
        requestDecision(namespace, purpose, Reshardings.Ask.COMMIT);
    }

    /**
     * Aborts an operation and waits for its cleanup. Throws NoSuchReshardCollection if none is running, and
     * ReshardCollectionCommitted if it has committed.
     */
    void abort(Namespace namespace, Purpose purpose, Operation operation) {
        Optional<CompletableFuture<BsonDocument>> result = driver.resultOf(id(namespace));
        requestDecision(namespace, purpose, Reshardings.Ask.ABORT);
        Optional<CompletableFuture<BsonDocument>> aborting = result.or(() -> driver.resultOf(id(namespace)));
        if (aborting.isEmpty()) {
            return;
        }
        try {
            var _ = driver.await(aborting.get(), operation);
        } catch (CommandException e) {
            operation.checkAlive();
            if (e.code() == ErrorCode.MAX_TIME_MS_EXPIRED) {
                throw e;
            }
            return;
        }
        throw RESHARD_COLLECTION_COMMITTED.because("The %s of '%s' was already committed", purpose.word(), namespace);
    }

    private void requestDecision(Namespace namespace, Purpose purpose, Reshardings.Ask ask) {
        try {
            reshardings.ask(namespace, Set.of(purpose), ask);
        } catch (CommandException e) {
            if (catalog.collection(namespace).flatMap(RetainedLayout::of).isPresent()) {
                throw RESHARD_COLLECTION_COMMITTED.because(
                        "The resharding of '%s' has committed and is reversible. Run revertReshardCollection or finalizeReshardCollection.",
                        namespace);
            }
            if (reshardings.isAborting(id(namespace), purpose)) {
                if (ask == Reshardings.Ask.ABORT) {
                    return;
                }
                throw e;
            }
            boolean marked =
                    catalog.collection(namespace).filter(Reshardings::isMarked).isPresent();
            if (marked || driver.running(id(namespace)).isEmpty()) {
                throw e;
            }
            throw RESHARD_COLLECTION_COMMITTED.because(
                    "The %s of '%s' is already finishing", purpose.word(), namespace);
        }
    }

    /**
     * Removes a resharding marker that has no coordinator, as in a restored catalog. Throws ReshardCollectionInProgress if an
     * operation is running.
     */
    void cleanUp(Namespace namespace) {
        if (driver.running(id(namespace)).isPresent()) {
            catalog.collection(namespace).ifPresent(row -> RetainedLayout.reject(row, "clean up"));
            throw RESHARD_COLLECTION_IN_PROGRESS.because(
                    "Cannot clean up '%s' while it is being resharded. Run sh.abortReshardCollection, which "
                            + "also cleans up.",
                    namespace);
        }
        reshardings.unmark(namespace);
    }
}
