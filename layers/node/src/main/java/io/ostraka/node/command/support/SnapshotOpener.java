package io.ostraka.node.command.support;

import static io.ostraka.core.error.ErrorCode.EXCEEDED_TIME_LIMIT;
import static io.ostraka.core.error.ErrorCode.INVALID_OPTIONS;
import static io.ostraka.core.error.ErrorCode.NAMESPACE_NOT_FOUND;
import static io.ostraka.core.error.ErrorCode.SNAPSHOT_TOO_OLD;

import io.ostraka.command.admin.QuerySettings;
import io.ostraka.command.cursor.OpenCursor;
import io.ostraka.command.dispatch.RetryLabels;
import io.ostraka.command.request.CollectionUuid;
import io.ostraka.command.transaction.ParticipantOptions;
import io.ostraka.command.transaction.RouterTimestamp;
import io.ostraka.command.transaction.SharedSnapshot;
import io.ostraka.command.transaction.SnapshotTime;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.memory.SpillSpace;
import io.ostraka.core.operation.HybridClock;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.Permit;
import io.ostraka.core.operation.VisibleFields;
import io.ostraka.core.placement.GlobalIndex;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.PlacementVersion;
import io.ostraka.core.time.Timeouts;
import io.ostraka.node.apply.PastState;
import io.ostraka.node.catalog.Buckets;
import io.ostraka.node.catalog.Catalog;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.node.catalog.ResolvedView;
import io.ostraka.node.catalog.ServerConfiguration;
import io.ostraka.node.member.MemberParameters;
import io.ostraka.node.placement.PlacementGuard;
import io.ostraka.node.prepared.PreparedReads;
import io.ostraka.node.prepared.ReadScope;
import io.ostraka.node.transaction.Transaction;
import io.ostraka.node.transaction.Transactions;
import io.ostraka.node.view.DroppedHistory;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.SnapshotPlacement;
import io.ostraka.node.view.Snapshots;
import io.ostraka.node.write.AtomicWrite;
import io.ostraka.node.write.WriteUnits;
import io.ostraka.query.collation.Collation;
import io.ostraka.query.pipeline.ViewBoundary;
import io.ostraka.query.run.AllowedIndexes;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.search.SearchQuery;
import io.ostraka.replicaset.ReplicaSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonTimestamp;
import org.bson.BsonValue;

/** Opens snapshots for commands according to their read concern and shard version. Thread-safe. */
public final class SnapshotOpener {
    /** A snapshot and the command's collection, if it exists. */
    public record Opened(Snapshot snapshot, Optional<ReadableCollection> collection) implements AutoCloseable {
        @Override
        public void close() {
            snapshot.close();
        }
    }

    private static final Set<ErrorCode> PLACEMENT_ERRORS =
            Set.of(ErrorCode.STALE_CONFIG, ErrorCode.STALE_DB_VERSION, ErrorCode.MIGRATION_CONFLICT);

    /** How long a secondary waits before requesting a no-op write from the primary. */
    private static final long FOLLOWS_NANOS = 100_000_000;

    /** The dependencies. {@code advance} writes a no-op unless the given time is already applied. */
    public record Parts(
            Snapshots snapshots,
            PlacementGuard guard,
            WriteUnits units,
            AtomicWrite atomicWrite,
            Transactions transactions,
            ReplicaSet set,
            HybridClock clock,
            MemberParameters parameters,
            Function<RunContext.Interruption, RunContext> contexts,
            BiConsumer<BsonTimestamp, Operation> advance) {}

    private final Parts parts;
    private final Snapshots snapshots;
    private final PlacementGuard guard;
    private final SharedSnapshotOpener shared;

    public SnapshotOpener(Parts parts) {
        this.parts = parts;
        snapshots = parts.snapshots();
        guard = parts.guard();
        shared = new SharedSnapshotOpener(snapshots, parts.units());
    }

    /** Opens a snapshot for a collection. The caller closes it. */
    public Opened open(Operation operation, Namespace namespace) {
        return open(operation, namespace, ReadScope.of(namespace::equals));
    }

    /** Opens a snapshot for a command that reads the documents of a scope. */
    public Opened open(Operation operation, Namespace namespace, ReadScope scope) {
        if (operation.isInTransaction() && GlobalIndex.holdsEntries(namespace)) {
            parts.transactions().verifyEntries(operation, scope);
        }
        Opened opened = openPermitted(operation, namespace, scope);
        if (opened.collection().isEmpty() && GlobalIndex.holdsEntries(namespace) && isRoutedAsTracked(operation)) {
            // An empty reply would hide documents on other shards. After an error, the router broadcasts its query.
            opened.close();
            throw NAMESPACE_NOT_FOUND.because(
                    "This shard has lost its global index entries in %s. Drop the index and create it again.",
                    namespace);
        }
        try {
            checkHistory(operation, opened.snapshot(), namespace);
        } catch (RuntimeException e) {
            opened.close();
            throw e;
        }
        checkUuid(operation, namespace, opened);
        if (operation.isAnalysis()) {
            opened.snapshot().excludeFromSampling();
        }
        return opened;
    }

    /** Throws Unauthorized if a snapshot's collection was dropped before the user was created. */
    public void checkHistory(Operation operation, Snapshot snapshot, Namespace namespace) {
        new DroppedHistory(snapshots, operation).check(snapshot, namespace);
    }

    private static void checkUuid(Operation operation, Namespace namespace, Opened opened) {
        Optional<UUID> uuid = CollectionUuid.ofRead(operation);
        if (uuid.isPresent()) {
            Optional<Namespace> actual =
                    opened.snapshot().catalog().find(uuid.get()).map(CollectionEntry::namespace);
            if (!actual.equals(Optional.of(namespace))) {
                opened.close();
                throw CollectionUuid.mismatch(namespace, uuid.get(), actual);
            }
        }
    }

    private static boolean isRoutedAsTracked(Operation operation) {
        return operation
                .options()
                .shardVersion()
                .filter(version -> !PlacementVersion.of(version).generation().isUntracked())
                .isPresent();
    }

    private Opened openPermitted(Operation operation, Namespace namespace, ReadScope scope) {
        operation.client().permit().check(namespace);
        if (!PastState.isVersioned(namespace)
                && time(operation, "atClusterTime").isPresent()) {
            throw INVALID_OPTIONS.because(
                    "Cannot read from the %s collection with readConcern level snapshot", namespace);
        }
        Optional<BsonTimestamp> routedAt = routedAt(operation);
        if (routedAt.isPresent() && isRoutedAsTracked(operation)) {
            Optional<Opened> past = openAsRouted(operation, namespace, scope, routedAt.get());
            if (past.isPresent()) {
                return past.get();
            }
        }
        try {
            return openAsCurrent(operation, namespace, scope);
        } catch (CommandException error) {
            return routedAt.filter(_ -> PLACEMENT_ERRORS.contains(error.code()) && !isRoutedAsTracked(operation))
                    .filter(time -> guard.heldUntrackedAt(operation, namespace, time))
                    .flatMap(_ -> openUntracked(operation, namespace, scope))
                    .orElseThrow(() -> error);
        }
    }

    /** Returns the past time by whose placement a router has routed the read. */
    private static Optional<BsonTimestamp> routedAt(Operation operation) {
        Optional<BsonTimestamp> time = SnapshotTime.of(operation);
        return time.isPresent()
                ? time
                : SharedSnapshot.of(operation)
                        .filter(SharedSnapshot::repeatable)
                        .map(SharedSnapshot::time);
    }

    /** Opens a snapshot in which this shard had the whole collection, although it has been sharded, moved or dropped since. */
    private Optional<Opened> openUntracked(Operation operation, Namespace namespace, ReadScope scope) {
        Snapshot snapshot = snapshot(operation, scope);
        if (snapshot.find(namespace)
                        .filter(entry -> entry.isView() || entry.ownership().isPresent())
                        .isPresent()
                || Buckets.isName(namespace)) {
            snapshot.close();
            return Optional.empty();
        }
        return Optional.of(new Opened(snapshot, snapshot.readable(namespace)));
    }

    private Opened openAsCurrent(Operation operation, Namespace namespace, ReadScope scope) {
        guard.arrive(operation, namespace);
        try {
            return openChecked(operation, namespace, scope);
        } catch (CommandException error) {
            if (RetryLabels.needsNewSnapshot(error.code())
                    && RouterTimestamp.SNAPSHOT.of(operation).isPresent()) {
                throw ErrorCode.STALE_CONFIG.because("%s", error.getMessage());
            }
            throw error;
        }
    }

    /** Opens a snapshot that has all untracked collections of a database. The caller closes it. */
    public Snapshot openForListing(Operation operation, String database) {
        if (RouterTimestamp.SNAPSHOT.of(operation).isPresent()) {
            return snapshot(operation, ReadScope.NOTHING);
        }
        while (true) {
            operation.checkAlive();
            Snapshot snapshot = snapshots.open();
            boolean confirmed = false;
            try {

                confirmed = guard.confirmAbsent(operation, database, Optional.empty(), snapshot.time());
                if (confirmed) {
                    return snapshot;
                }
            } finally {
                if (!confirmed) {
                    snapshot.close();
                }
            }
        }
    }

    /** Opens a snapshot read if it was routed by the placement of its time, whatever has changed since. */
    private Optional<Opened> openAsRouted(
            Operation operation, Namespace namespace, ReadScope scope, BsonTimestamp time) {
        Snapshot snapshot = snapshot(operation, scope);
        Optional<Snapshot> routed = Optional.empty();
        try {
            routed = SnapshotPlacement.asRouted(
                    operation, namespace, snapshot, () -> guard.ownershipAt(operation, namespace, time));
            return routed.map(owned -> new Opened(owned, owned.readable(namespace)));
        } finally {
            if (routed.isEmpty()) {
                snapshot.close();
            }
        }
    }

    private Opened openChecked(Operation operation, Namespace namespace, ReadScope scope) {
        Snapshot snapshot = snapshot(operation, scope);
        try {
            Optional<CollectionEntry> collection = snapshot.find(namespace);
            if (SharedSnapshot.of(operation).isPresent()) {
                SnapshotPlacement.check(
                        operation, namespace, collection, snapshots.catalog().find(namespace));
                confirmIfAbsent(operation, namespace, collection, snapshot);
            } else if (operation.isInTransaction()
                    ? ParticipantOptions.of(operation).isPresent()
                    : snapshotTime(operation).isPresent()) {
                SnapshotPlacement.check(
                        operation, namespace, collection, snapshots.catalog().find(namespace));
                if (collection.isEmpty()) {
                    checkWasUntracked(operation, namespace);
                }
            } else {
                guard.check(operation, namespace, collection);
                confirmIfAbsent(operation, namespace, collection, snapshot);
            }
            collection.ifPresent(CollectionEntry::checkIsCollection);
            Buckets.reject(snapshot.catalog(), namespace);
            return new Opened(snapshot, snapshot.readable(namespace));
        } catch (RuntimeException e) {
            snapshot.close();
            throw e;
        }
    }

    private void confirmIfAbsent(
            Operation operation, Namespace namespace, Optional<CollectionEntry> collection, Snapshot snapshot) {
        if (collection.isEmpty()
                && operation.options().shardVersion().isPresent()
                && !guard.confirmAbsent(
                        operation, namespace.database(), Optional.of(namespace.collection()), snapshot.time())) {
            throw ErrorCode.STALE_CONFIG.because("Collection %s may have moved during the read", namespace);
        }
    }

    /** A collection that a snapshot lacks may have been on other shards, without the router ever learning of it. */
    private void checkWasUntracked(Operation operation, Namespace namespace) {
        if (operation.options().shardVersion().isPresent()
                && SnapshotTime.of(operation)
                        .flatMap(time -> guard.ownershipAt(operation, namespace, time))
                        .isPresent()) {
            throw ErrorCode.MIGRATION_CONFLICT.because(
                    "Collection %s was on other shards when the snapshot was taken. Retry with a new snapshot.",
                    namespace);
        }
    }

    /** Returns the operation's {@code atClusterTime}. */
    private static Optional<BsonTimestamp> snapshotTime(Operation operation) {
        Optional<BsonTimestamp> given = time(operation, "atClusterTime");
        return given.isPresent() ? given : RouterTimestamp.SNAPSHOT.of(operation);
    }

    private static Optional<BsonTimestamp> time(Operation operation, String field) {
        RawDocument concern = operation.options().readConcern().orElse(RawDocument.EMPTY);
        return concern.get(field) instanceof BsonTimestamp time ? Optional.of(time) : Optional.empty();
    }

    /** Runs a search stage. Search indexes have little history: enough for a read of several shards, but not for transactions or snapshot reads. */
    public DocumentStream search(
            Snapshot snapshot,
            Optional<ReadableCollection> collection,
            SearchQuery query,
            RunContext context,
            Operation operation) {
        operation.refuseInTransaction(query.stageName());
        if (time(operation, "atClusterTime").isPresent()) {
            throw INVALID_OPTIONS.because("%s does not support readConcern level snapshot", query.stageName());
        }
        Optional<Snapshot> past = SharedSnapshot.of(operation)
                .map(SharedSnapshot::time)
                .or(() -> RouterTimestamp.SNAPSHOT.of(operation))
                .map(_ -> snapshot);
        try {
            return collection
                    .map(found -> snapshots.search().search(found, past, query, context))
                    .orElseGet(() -> DocumentStream.of(List.of()));
        } catch (CommandException error) {
            // Newer routing does not help a join, whose time is fixed.
            if (error.code() == ErrorCode.STALE_CONFIG
                    && SharedSnapshot.of(operation)
                            .filter(SharedSnapshot::repeatable)
                            .isPresent()) {
                throw SNAPSHOT_TOO_OLD.because("%s", error.getMessage());
            }
            throw error;
        }
    }

    /** Returns the latest catalog, which defines views for reads at any time. */
    public Catalog currentCatalog() {
        return snapshots.catalog();
    }

    /** Resolves a view. For a router it throws CommandOnShardedViewNotSupportedOnMongod with the definition. */
    public Optional<ResolvedView> view(Operation operation, Namespace namespace) {
        if (namespace.equals(ServerConfiguration.NAMESPACE)) {
            return Optional.of(ServerConfiguration.VIEW).filter(_ -> ServerConfiguration.appliesTo(operation));
        }
        Optional<CollectionEntry> entry = snapshots.catalog().find(namespace);
        boolean buckets = Buckets.of(snapshots.catalog(), namespace).isPresent();
        if (entry.isEmpty()
                && !buckets
                && Buckets.isName(namespace)
                && operation.options().shardVersion().isPresent()) {
            // An empty reply would look like an empty time series, also in a dump.
            throw NAMESPACE_NOT_FOUND.because(
                    "Cannot read buckets of %s: the collection is not on its database's primary shard. Query "
                            + "the time series collection instead.",
                    namespace);
        }
        if (!buckets && (entry.isEmpty() || !entry.get().isView())) {
            return Optional.empty();
        }
        guard.arrive(operation, namespace);
        Optional<ResolvedView> resolved = ResolvedView.of(snapshots.catalog(), namespace);
        if (operation.options().shardVersion().isPresent() && resolved.isPresent()) {
            throw resolved.get().forRouter(namespace);
        }
        resolved.ifPresent(
                view -> ViewBoundary.enter(operation.client().permit(), namespace, view.source(), view.pipeline()));
        return resolved;
    }

    /** Returns the command's collation, or the collection's default in the operation's snapshot. */
    public Collation collation(Namespace namespace, Optional<RawDocument> asked, Operation operation) {
        if (asked.isPresent()
                || (!operation.isInTransaction() && SnapshotTime.of(operation).isEmpty())) {
            return collation(namespace, asked);
        }
        try (Snapshot snapshot = snapshot(operation, ReadScope.NOTHING)) {
            return snapshot.find(namespace)
                    .map(CollectionEntry::collation)
                    .orElseGet(() -> collation(namespace, asked));
        }
    }

    /** Returns the command's collation, or the collection's current default. */
    public Collation collation(Namespace namespace, Optional<RawDocument> asked) {

        if (asked.isPresent()) {
            return Collation.of(asked);
        }
        return snapshots
                .catalog()
                .find(namespace)
                .map(CollectionEntry::collation)
                .orElse(Collation.SIMPLE);
    }

    /** Opens a snapshot, or borrows the transaction's. The caller closes it. */
    public Snapshot snapshot(Operation operation, ReadScope scope) {
        Optional<Snapshot> own = parts.transactions().view(operation, scope);
        if (own.isPresent()) {
            return own.get();
        }
        awaitConcern(operation);
        Optional<SharedSnapshot> request = SharedSnapshot.of(operation);
        if (request.isPresent()) {
            return openShared(request.get(), scope, operation);
        }
        Optional<BsonTimestamp> time = snapshotTime(operation);
        if (time.isEmpty()) {
            awaitPrepared(operation, scope);
            return snapshots.open();
        }
        finalizeTime(time.get(), operation);
        PreparedReads.await(snapshots, time.get().getValue(), scope, operation);
        return retained(time.get().getValue());
    }

    private Snapshot openShared(SharedSnapshot request, ReadScope scope, Operation operation) {
        if (request.verify()) {
            awaitPrepared(operation, scope);
        }
        long arrival = shared.lastAcknowledged(request, operation);
        if (parts.set().group().leadership().isPresent()) {
            shared.awaitProposals(request, scope, operation);
        } else if (request.allowSecondary()) {
            reach(request.time(), "readConcern afterClusterTime", operation);
        } else {
            throw SharedSnapshot.Obstacle.NO_PRIMARY.toError();
        }
        return shared.open(request, arrival, scope, operation);
    }

    /** Opens a transaction's snapshot. */
    public Transaction.ReadPoint begin(Operation operation) {
        Optional<ParticipantOptions> routed = ParticipantOptions.of(operation).filter(options -> !options.isInternal());
        if (routed.isPresent()) {
            long time = routed.get().time();
            long closed = closeTime(time, operation);
            if (routed.get().snapshot() == ParticipantOptions.Snapshot.AT_LEAST) {
                time = closed;
            }
            Snapshot snapshot = retained(time);
            return new Transaction.ReadPoint(snapshot, time, time);
        }
        Optional<BsonTimestamp> time = snapshotTime(operation);
        if (time.isPresent()) {
            finalizeTime(time.get(), operation);
            return new Transaction.ReadPoint(
                    retained(time.get().getValue()),
                    time.get().getValue(),
                    time.get().getValue());
        }
        Snapshot snapshot = snapshots.open();
        return new Transaction.ReadPoint(snapshot, snapshot.time(), PreparedReads.ANY_TIME);
    }

    /** Returns the latest time whose state is final, after waiting until that is at least {@code least}. */
    private long closeTime(long least, Operation operation) {
        boolean reached = Long.compareUnsigned(snapshots.time(), least) >= 0;
        long closed = parts.units().closeTime(reached ? 0 : least, operation);
        long applied = snapshots.time();
        return Long.compareUnsigned(closed, applied) > 0 ? closed : applied;
    }

    /** Waits for prepared transactions that a causal or linearizable read may have to see. */
    private void awaitPrepared(Operation operation, ReadScope scope) {
        if (snapshots.prepared().isEmpty()) {
            return;
        }
        RawDocument concern = operation.options().readConcern().orElse(RawDocument.EMPTY);
        if (new BsonString("linearizable").equals(concern.get("level")) || concern.find("afterClusterTime") != null) {
            PreparedReads.await(snapshots, PreparedReads.ANY_TIME, scope, operation);
        }
    }

    /** Returns a query context that can spill if {@code allowDiskUse} or its default permits. */
    public RunContext spilling(RunContext context, boolean allowed, Operation operation) {
        boolean named = operation.request().find("allowDiskUse") != null;
        RunContext ruled = ruled(context, operation);
        return allowed && (named || parts.parameters().diskUse()) ? ruled : ruled.with(SpillSpace.NONE);
    }

    /** Makes a cursor that waits for writes fail once this member has left its replica set. */
    public OpenCursor whileReplicating(OpenCursor tail) {
        return new ReplicatedTail(tail, parts.set());
    }

    /** Throws if this member has left its replica set, so that no write will arrive. */
    public void checkReplicating() {
        ReplicatedTail.checkReplicating(parts.set());
    }

    /** Returns the operation's query context. */
    public RunContext context(Operation operation) {
        return ruled(parts.contexts().apply(new DocumentCursor.Puller(operation)), operation);
    }

    /** Applies the index restrictions of query settings and of views. */
    private static RunContext ruled(RunContext context, Operation operation) {
        Optional<BsonDocument> settings = QuerySettings.carriedBy(operation.request());
        Permit permit = operation.client().permit();
        if (settings.isEmpty() && permit.equals(Permit.UNRESTRICTED)) {
            return context;
        }
        Optional<Map<Namespace, VisibleFields>> ofRouter =
                settings.filter(_ -> operation.client().ofCluster()).map(QuerySettings::visibleFields);
        return context.with(new AllowedIndexes(
                settings.map(QuerySettings::indexes).orElse(Map.of()),
                () -> ofRouter.orElseGet(permit::visibleFields)));
    }

    /** Waits until the operation's read concern is satisfied. */
    public void awaitConcern(Operation operation) {
        Optional<RawDocument> concern = operation.options().readConcern();
        if (concern.isEmpty()) {
            return;
        }
        RawCursor level = concern.get().find("level");
        String name = level == null ? "local" : level.string();
        switch (name) {
            case "local", "majority", "available" -> {} // All applied writes are majority-committed.
            case "linearizable" -> parts.atomicWrite().noop(operation);
            case "snapshot" -> {} // The snapshot's time is handled when it is opened.
            default -> throw ErrorCode.BAD_VALUE.because("Unrecognized readConcern level '%s'", name);
        }
        awaitTime(concern.get().get("afterClusterTime"), "afterClusterTime", operation);
    }

    private void awaitTime(BsonValue wanted, String field, Operation operation) {
        if (wanted instanceof BsonTimestamp time) {
            reach(time, "readConcern " + field, operation);
        }
    }

    /**
     * Waits until this member has applied a time, using a no-op write if it is idle. Throws InvalidOptions for a
     * future time, and ExceededTimeLimit after 30 seconds.
     *
     * @param what the time's name, for error messages
     */
    public void reach(BsonTimestamp time, String what, Operation operation) {
        if (Long.compareUnsigned(snapshots.time(), time.getValue()) < 0) {
            // The time is from another shard, so an idle member would never reach it.
            parts.clock().heard(time, operation.client().ofCluster());
            if (parts.clock().reading().compareTo(time) < 0
                    && parts.set().group().leadership().isEmpty()) {
                parts.set().askForNoop(operation); // The reply has the primary's time.
            }
            if (Long.compareUnsigned(parts.clock().reading().getValue(), time.getValue()) < 0) {
                throw INVALID_OPTIONS.because("%s value must not be greater than the current clusterTime", what);
            }
            if (parts.set().group().leadership().isPresent()) {
                parts.advance().accept(time, operation);
            } else {
                parts.set().requestCommitNotice();
                if (!operation.waitFor(snapshots.progress().reaches(time.getValue()), FOLLOWS_NANOS)) {
                    parts.set().askForNoop(operation);
                }
            }
        }
        operation.await(
                snapshots.progress().reaches(time.getValue()),
                Timeouts.CLUSTER_TIME.nanos(),
                () -> EXCEEDED_TIME_LIMIT.because(
                        "Timed out waiting for this member to reach the session's afterClusterTime. Retry, or "
                                + "read without causal consistency."));
    }

    /** Waits until no write can get a time, or an earlier one, except by a transaction that is already prepared. */
    private void finalizeTime(BsonTimestamp time, Operation operation) {
        // A time that no client sees again need not survive a failover, which saves a write.
        if (parts.set().group().leadership().isPresent()
                && RouterTimestamp.SNAPSHOT.of(operation).isPresent()) {
            var _ = closeTime(time.getValue(), operation);
        } else {
            reach(time, "readConcern atClusterTime", operation);
        }
    }

    private Snapshot retained(long time) {
        return snapshots
                .at(time)
                .orElseThrow(() -> SNAPSHOT_TOO_OLD.because(
                        "Read timestamp (%d, %d) is older than the oldest available timestamp. Start a new snapshot, or keep a longer history with the cluster parameter snapshotHistory.",
                        time >>> 32, time & 0xFFFFFFFFL));
    }
}
