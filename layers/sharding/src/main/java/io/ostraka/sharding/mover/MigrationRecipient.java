package io.ostraka.sharding.mover;

import static io.ostraka.core.error.ErrorCode.CONFLICTING_OPERATION_IN_PROGRESS;
import static io.ostraka.core.error.ErrorCode.NAMESPACE_NOT_FOUND;
import static io.ostraka.sharding.state.StateCollection.MIGRATION_RECIPIENTS;

import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.Ownership;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.collection.CollectionWriter;
import io.ostraka.node.index.IndexWriter;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.node.write.AtomicWrite;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.sharding.catalog.MovePlan;
import io.ostraka.sharding.placement.Leftover;
import io.ostraka.sharding.placement.LocalPlacements;
import io.ostraka.sharding.placement.Ownerships;
import io.ostraka.sharding.protocol.MigrationRequests.ReceiveReply;
import io.ostraka.sharding.protocol.MigrationRequests.ReceiveRequest;
import io.ostraka.sharding.shard.PlacementRefresher;
import io.ostraka.sharding.shard.RangeDeleter;
import io.ostraka.sharding.state.MigratedRange;
import io.ostraka.sharding.state.MigrationRecipientDocument;
import io.ostraka.sharding.state.MigrationRecipientState;
import io.ostraka.sharding.stats.ShardCount;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.NullMarked;

/**
 * A shard's role as the recipient of migrations. Each step is idempotent.
 *
 * <ol>
 *   <li>{@link #receive} creates the collection, clears the range, and stores the state document ({@code PULLING}).
 *   <li>A {@link MigrationStream} copies the range until it has the last write before the donor's critical section
 *       ({@code DRAINED}). The documents are orphans so far, which no client sees.
 *   <li>{@link #commit} refreshes the placement, which takes ownership of the range and its documents ({@code RECEIVED}). A routed
 *       request can cause that refresh earlier. Otherwise, {@link #abort} schedules the documents' deletion.
 * </ol>
 */
@NullMarked
public final class MigrationRecipient implements AutoCloseable {
    private final CopyJobs jobs;
    private final CopyPeers peers;
    private final CopyTarget target;
    private final Snapshots snapshots;
    private final AtomicWrite atomicWrite;
    private final CollectionWriter collections;
    private final IndexWriter indexes;
    private final LocalPlacements placements;
    private final PlacementRefresher refresher;
    private final RangeDeleter deleter;
    private final SessionMarkers sessionMarkers;
    private final Map<UUID, MigrationStream> streams = new ConcurrentHashMap<>();

    /** A donor that lost a reply can send its request twice at once. */
    private final ReentrantLock starting = new ReentrantLock();

    public MigrationRecipient(
            CopyJobs jobs,
            CopyPeers peers,
            CopyTarget target,
            AtomicWrite atomicWrite,
            CollectionWriter collections,
            IndexWriter indexes,
            LocalPlacements placements,
            PlacementRefresher refresher,
            RangeDeleter deleter) {
        this.jobs = jobs;
        this.peers = peers;
        this.target = target;
        snapshots = target.snapshots();
        this.atomicWrite = atomicWrite;
        this.collections = collections.fromMigrate();
        this.indexes = indexes.fromMigrate();
        this.placements = placements;
        this.refresher = refresher;
        this.deleter = deleter;
        sessionMarkers = new SessionMarkers(snapshots);
    }

    /**
     * Starts or resumes a migration, unless its stream is running.
     *
     * @throws CommandException of kind USER if this shard cannot take the range
     */
    ReceiveReply receive(ReceiveRequest request, Operation operation) {
        peers.checkAddressee(request.plan().to());
        operation.awaitLock(starting, jobs.limits().callMillis() * 1_000_000);
        try {
            MigrationStream stream = streams.get(request.plan().id());
            if (stream != null && stream.isRunning()) {
                return new ReceiveReply(stream.reachesDonor());
            }
            stopStream(request.plan().id());
            startStream(request);
            return new ReceiveReply(false);
        } finally {
            starting.unlock();
        }
    }

    private void startStream(ReceiveRequest request) {
        MovePlan plan = request.plan();
        KeyRange range = Mover.range(request.key(), plan);
        refreshIfStillOwned(plan, range);
        deleter.checkNoUntrackedOrphans(plan.uuid(), range);

        List<IndexDefinition> indexDefinitions = request.indexDefinitions();
        boolean joins = receivesAnotherRange(plan);
        Operation operation = jobs.operation("receive");
        dropLeftover(plan, operation);
        createCollection(request, indexDefinitions, joins, operation);
        deleteEarlierOrphans(plan, range);

        MigratedRange migration = new MigratedRange(plan.id(), plan.namespace(), plan.uuid(), range);
        MigrationRecipientDocument document = MIGRATION_RECIPIENTS.putIfAbsent(
                atomicWrite, MigrationRecipientDocument.start(migration, request.t0()), operation);
        if (document.state() == MigrationRecipientState.RECEIVED) {
            throw CONFLICTING_OPERATION_IN_PROGRESS.because("the range was already received");
        }

        MigrationStream stream =
                new MigrationStream(jobs, peers, target, atomicWrite, request, sessionMarkers, document);
        stream.countStoredDocuments();
        streams.put(plan.id(), stream);
        jobs.counters().increment(ShardCount.RECEIPTS_STARTED);
        stream.start();
    }

    /** Handles the donor's report that the config servers have committed. */
    void commit(MovePlan plan, Operation operation) {
        peers.checkAddressee(plan.to());
        commit(plan.id(), operation);
    }

    private void commit(UUID id, Operation operation) {
        Optional.ofNullable(streams.get(id)).ifPresent(MigrationStream::recordCriticalSectionEnd);
        stopStream(id);
        MIGRATION_RECIPIENTS.find(snapshots, id).ifPresent(document -> {
            // Takes ownership of the range, unless an earlier refresh has.
            var _ = refresher.refresh(document.migration().namespace(), operation);
            MIGRATION_RECIPIENTS.delete(atomicWrite, id, operation);
        });
    }

    /** Handles the config servers' report of an abort. This shard never owned the documents that it has copied. */
    void abort(UUID id, Operation operation) {
        stopStream(id);
        MIGRATION_RECIPIENTS.find(snapshots, id).ifPresent(document -> {
            if (snapshots.catalog().find(document.migration().collection()).isPresent()) {
                deleter.schedule(document.migration());
            }
            MIGRATION_RECIPIENTS.delete(atomicWrite, id, operation);
        });
    }

    /** Starts the task that commits or aborts migrations whose outcome was never reported. */
    void startCleaner() {
        IncomingMigrationCleaner cleaner =
                new IncomingMigrationCleaner(jobs, peers, snapshots, this::isRunning, (id, decision) -> {
                    Operation operation = jobs.operation("moveRange");
                    switch (decision) {
                        case COMMITTED -> commit(id, operation);
                        case ABORTED -> abort(id, operation);
                        case OPEN -> throw new IllegalStateException("A settled migration has a decision");
                    }
                });
        jobs.term()
                .task("incoming-migration-cleaner")
                .every(Duration.ofMillis(jobs.limits().silenceMillis()), _ -> cleaner.check());
    }

    /** This shard may have donated the range without having refreshed since. */
    private void refreshIfStillOwned(MovePlan plan, KeyRange range) {
        if (snapshots
                .catalog()
                .find(plan.uuid())
                .flatMap(CollectionEntry::ownership)
                .filter(stale -> stale.owned().overlaps(range))
                .isPresent()) {
            var _ = refresher.refresh(plan.namespace(), jobs.operation("receive"));
        }
    }

    /** A drained migration can commit after a failover without being started here again. */
    private boolean receivesAnotherRange(MovePlan plan) {
        try (Snapshot snapshot = snapshots.open()) {
            return streams.values().stream().anyMatch(other -> other.isCopying(plan.uuid()))
                    || MIGRATION_RECIPIENTS.all(snapshot).stream()
                            .anyMatch(other -> other.migration().isOf(plan.uuid())
                                    && !other.id().equals(plan.id())
                                    && other.isDrained());
        }
    }

    /** Drops a view or empty collection that a failed {@code movePrimary} or {@code shardCollection} left under the name. */
    private void dropLeftover(MovePlan plan, Operation operation) {
        Optional<UUID> other = snapshots
                .catalog()
                .find(plan.namespace())
                .map(CollectionEntry::uuid)
                .filter(uuid -> !uuid.equals(plan.uuid()));
        // The refresh comes second, so that it rules out a newer collection of this name.
        if (other.isPresent() && refresher.refresh(plan.namespace(), operation).tracks(plan.uuid())) {
            var _ = placements.dropLeftover(
                    plan.namespace(), other.get(), Leftover.NAME_NEEDED_BY_MIGRATION, operation);
        }
    }

    /**
     * Creates the collection, or gives an earlier copy the donor's options and indexes.
     *
     * @param joins whether another migration is filling the collection, whose indexes must then stay
     */
    private void createCollection(
            ReceiveRequest request, List<IndexDefinition> indexDefinitions, boolean joins, Operation operation) {
        MovePlan plan = request.plan();
        Namespace namespace = plan.namespace();
        // Without an ownership, a new copy would pass for an empty untracked collection.
        Optional<Ownership> ownership = snapshots.catalog().find(namespace).isPresent()
                ? Optional.empty()
                : refresher.refresh(namespace, operation).table().map(table -> Ownerships.tracked(table, plan.to()));
        CollectionWriter.Definition definition = new CollectionWriter.Definition(
                Optional.of(plan.uuid()), request.options(), indexDefinitions, ownership);
        boolean created =
                !joins && collections.createAlike(namespace, definition, Optional.of(request.key()), operation);
        if (!created && !indexDefinitions.isEmpty()) {
            var _ = indexes.create(namespace, indexDefinitions, operation);
        }
        if (!refresher.refresh(namespace, operation).tracks(plan.uuid())) {
            if (created) {
                // The drop may have reached this shard before the creation, and would not be repeated.
                var _ = collections.drop(namespace, plan.uuid(), operation);
            }
            throw NAMESPACE_NOT_FOUND.because(
                    "'%s' was dropped or recreated after the migration was planned", namespace);
        }
    }

    /** The commit would revive orphans of an earlier migration. A resumed migration has already deleted them. */
    private void deleteEarlierOrphans(MovePlan plan, KeyRange range) {
        if (MIGRATION_RECIPIENTS.find(snapshots, plan.id()).isEmpty() && deleter.finish(plan.uuid(), range) > 0) {
            throw CONFLICTING_OPERATION_IN_PROGRESS.because(
                    "Orphaned documents in the range are locked by another operation or transaction. Retry the migration.");
        }
    }

    private boolean isRunning(UUID id) {
        MigrationStream stream = streams.get(id);
        return stream != null && stream.isRunning();
    }

    private void stopStream(UUID id) {
        Optional.ofNullable(streams.remove(id)).ifPresent(MigrationStream::stop);
    }

    @Override
    public void close() {
        streams.values().forEach(MigrationStream::stop);
    }
}
