package io.ostraka.node.transaction;

import io.ostraka.command.transaction.ParticipantOptions;
import io.ostraka.command.transaction.ParticipantReply;
import io.ostraka.command.transaction.StatementBatch;
import io.ostraka.command.transaction.TransactionId;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.memory.Ceiling;
import io.ostraka.core.memory.MemoryAccount;
import io.ostraka.core.memory.MemoryPool;
import io.ostraka.core.memory.MemoryUse;
import io.ostraka.core.operation.LockHolder;
import io.ostraka.core.operation.OpenTransaction;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.Ownership;
import io.ostraka.node.apply.PreparedTransaction;
import io.ostraka.node.catalog.Catalog;
import io.ostraka.node.catalog.CatalogChange;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.change.Change;
import io.ostraka.node.change.OplogRow;
import io.ostraka.node.lock.LockSet;
import io.ostraka.node.prepared.PreparedReads;
import io.ostraka.node.prepared.ReadScope;
import io.ostraka.node.session.SessionWriter;
import io.ostraka.node.view.ChangeOverlay;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.node.write.ChangeList;
import io.ostraka.node.write.GlobalIndexChanges;
import io.ostraka.node.write.PrimaryState;
import io.ostraka.node.write.WriteUnit;
import io.ostraka.storage.Overlay;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A transaction on one member: a snapshot overlaid with its changes, and their locks. Its statements run one at a time
 * under the session's lock.
 */
@NullMarked
public final class Transaction {
    /** The objects behind one change, which outweigh the bytes of a small document or key. */
    private static final long CHANGE_HEAP_BYTES = 160;

    /** Those objects count up to this total, so that a transaction of the maximum size fits beside cursors and small transactions. */
    private static final long MAX_COUNTED_BYTES = MemoryPool.HEAP.limit(Ceiling.IDLE) * 2 / 3;

    /** A batch stops at this size, and leaves its other statements to another transaction. */
    private static final long MAX_BATCH_BYTES = 4 << 20;

    /** A batch also stops after this time, because the other participants wait and would expire. */
    private static final long MAX_BATCH_NANOS = 1_000_000_000;

    enum State {
        IN_PROGRESS,
        /** Only its coordinator can end it. */
        PREPARED,
        /** The commit is proposed; the session record will show its outcome. */
        COMMITTING,
        COMMITTED,
        ABORTED
    }

    /**
     * The state that a transaction reads.
     *
     * @param commitsUpTo the latest commit time at which a transaction that is prepared in the view is visible
     */
    public record ReadPoint(Snapshot snapshot, long time, long commitsUpTo) {}

    /** What a session remembers of its latest transaction. It outlives the transaction's data. */
    static final class Status {
        final long number;

        /** When the transaction started, and then when its statements ended. */
        volatile long changedNanos;

        volatile State state = State.IN_PROGRESS;
        volatile boolean abortedByClient;

        Status(long number, long startedNanos) {
            this.number = number;
            changedNanos = startedNanos;
        }
    }

    /** A document that another writer held, or had changed since the snapshot. */
    record Conflict(int collection, RecordId id, Optional<byte[]> shardKey) {}

    private record DocumentId(int collection, RecordId id) {}

    private final TransactionId id;
    private final Status status;
    private final Optional<ParticipantOptions> routing;
    private final WriteUnit unit;
    private final LockSet locks;
    private final LockHolder holder;
    private final RawDocument readConcern;
    private final long startedNanos;
    private final long snapshotTime;
    private final long commitsUpTo;
    private final SnapshotVerifier verifier;
    private final List<PreparedTransaction> undecided;
    private final ChangeList changes;

    private final Snapshot base;
    private final Set<Namespace> locked = new HashSet<>();
    private final Map<Namespace, Integer> created = new ConcurrentHashMap<>();
    private final Set<DocumentId> touched = new HashSet<>();
    private final Set<UUID> collections = new HashSet<>();
    private final MemoryAccount memory = new MemoryAccount(MemoryPool.HEAP, Ceiling.IDLE);
    private final GlobalIndexChanges entryChanges = new GlobalIndexChanges();
    /** Inserts that enter the overlay only if a later statement uses their collection. */
    private final Map<Namespace, List<Change>> unpublished = new HashMap<>();

    private Overlay overlay = new Overlay();
    private Snapshot snapshot;
    private int overlaid;
    private volatile long activeNanos;
    private final LongAdder statementNanos = new LongAdder();
    private volatile boolean coordinating;
    private volatile long heartbeatNanos;
    private volatile int largestReplyBytes;
    private boolean failed;
    private Optional<Conflict> conflict = Optional.empty();
    private Optional<RawDocument> relocated = Optional.empty();

    // The state of the running command.
    private Optional<StatementBatch> batch = Optional.empty();
    private int position;
    private @Nullable RetryableStatements retryable;

    /** Starts a transaction. It takes over the unit, which collects its locks and changes until the commit. */
    Transaction(WriteUnit unit, Snapshots snapshots, ReadPoint start, long startedNanos, Operation operation) {
        this.unit = unit;
        id = TransactionId.of(operation);
        status = new Status(id.number(), startedNanos);
        routing = ParticipantOptions.of(operation);
        base = start.snapshot();
        snapshot = base.under(overlay, base.catalog());
        snapshotTime = start.time();
        verifier = new SnapshotVerifier(snapshots, snapshotTime, unit.primary().firstTime());
        undecided = new ArrayList<>(start.snapshot().prepared());
        commitsUpTo = start.commitsUpTo();
        this.startedNanos = startedNanos;
        changes = unit.changes();
        if (ParticipantOptions.maintainsGlobalIndexes(operation)) {
            changes.collectGlobalIndexChanges(entryChanges);
        }

        activeNanos = startedNanos;
        heartbeatNanos = startedNanos;
        locks = unit.locks();
        holder = new LockHolder(
                LockHolder.Kind.TRANSACTION, operation, Optional.of(new LockHolder.Session(id.lsid(), id.number())));
        locks.markTransaction(holder);
        readConcern =
                operation.options().readConcern().map(RawDocument::compact).orElse(RawDocument.EMPTY);
        if (!isInternal()) {
            reportAsTransaction();
        }
    }

    /**
     * Gives the following oplog entries and change events an {@code lsid} and {@code txnNumber}. An internal transaction does so
     * only to move a document, as in MongoDB. It names the client's retryable write, whose record migrations find by these entries.
     */
    void reportAsTransaction() {
        TransactionId reported =
                routing.flatMap(ParticipantOptions::retryableWrite).orElse(id);
        changes.setStatement(Optional.of(
                new OplogRow.Statement(reported.lsid(), reported.number(), OplogRow.Statement.OF_TRANSACTION)));
    }

    TransactionId id() {
        return id;
    }

    RawDocument lsid() {
        return id.lsid();
    }

    long number() {
        return id.number();
    }

    /** Present if a router started this transaction. */
    Optional<ParticipantOptions> routing() {
        return routing;
    }

    boolean isInternal() {
        return routing.filter(ParticipantOptions::isInternal).isPresent();
    }

    WriteUnit unit() {
        return unit;
    }

    PrimaryState primary() {
        return unit.primary();
    }

    LockSet locks() {
        return locks;
    }

    long startedNanos() {
        return startedNanos;
    }

    /** When the last statement ended. */
    long activeNanos() {
        return activeNanos;
    }

    OpenTransaction describe(long lifetimeNanos) {
        return new OpenTransaction(holder, readConcern, snapshotTime, statementNanos.sum(), lifetimeNanos);
    }

    /** Records the end of a statement. */
    void markActive(long startNanos, long nanos) {
        statementNanos.add(nanos - startNanos);
        activeNanos = nanos;
        keepAlive(nanos);
    }

    /** When the last statement ended or the router's last heartbeat arrived. */
    long heartbeatNanos() {
        return heartbeatNanos;
    }

    void keepAlive(long nanos) {
        heartbeatNanos = nanos;
    }

    /** Whether this shard has started two-phase commit. Its coordinator then ends the transaction. */
    boolean isCoordinating() {
        return coordinating;
    }

    void markCoordinating() {
        coordinating = true;
    }

    /** Includes relocated documents and global index entries. */
    int largestReplyBytes() {
        return largestReplyBytes;
    }

    long snapshotTime() {
        return snapshotTime;
    }

    ChangeList changes() {
        return changes;
    }

    /** The snapshot, for documents that {@link #viewOf} has completed. */
    Snapshot snapshot() {
        return snapshot;
    }

    /** Returns the snapshot once the prepared transactions within a scope are decided. */
    Snapshot viewOf(ReadScope scope, Operation operation) {
        verifier.verify(scope);
        for (Iterator<PreparedTransaction> pending = undecided.iterator(); pending.hasNext(); ) {
            PreparedReads.resolve(snapshot, pending.next(), commitsUpTo, scope, operation)
                    .ifPresent(committed -> {
                        overlay(committed);
                        pending.remove();
                    });
        }
        return snapshot;
    }

    SnapshotVerifier verifier() {
        return verifier;
    }

    Status status() {
        return status;
    }

    /** Records that a collection is locked. Returns false if it already was. */
    boolean markLocked(Namespace namespace) {
        return locked.add(namespace);
    }

    /** The collections that the transaction may have written. */
    Map<Namespace, UUID> written() {
        Map<Namespace, UUID> all = new HashMap<>();
        for (Namespace namespace : locked) {
            snapshot.catalog().find(namespace).ifPresent(entry -> all.put(namespace, entry.uuid()));
        }
        return all;
    }

    boolean isLocked(Namespace namespace) {
        return locked.contains(namespace);
    }

    void markCreated(CollectionEntry collection) {
        created.put(collection.namespace(), collection.ident());
    }

    boolean hasCreated(Namespace namespace) {
        return created.containsKey(namespace);
    }

    /** Records that a document is locked and unchanged since the snapshot. */
    void markTouched(int collection, RecordId record) {
        touched.add(new DocumentId(collection, record));
    }

    boolean hasTouched(int collection, RecordId record) {
        return touched.contains(new DocumentId(collection, record));
    }

    void markChanged(UUID collection) {
        collections.add(collection);
    }

    Set<UUID> collections() {
        return collections;
    }

    /** Aborts the transaction at the end of the current statement. */
    void fail() {
        failed = true;
    }

    boolean hasFailed() {
        return failed;
    }

    void recordConflict(Conflict found) {
        conflict = Optional.of(found);
    }

    Optional<Conflict> conflict() {
        return conflict;
    }

    /** Hands a document to the router, which inserts it on another shard. */
    void relocate(RawDocument document, Operation operation) {
        relocated = Optional.of(document);
        // Later statements of a retryable batch commit at other times, so they cannot name the same transaction.
        if (operation.options().statement(0) == 0) {
            reportAsTransaction();
        }
    }

    void beginCommand(Operation operation) {
        batch = StatementBatch.of(operation);
        position = 0;
        verifier.onStatement(operation);
        changes.setTransactionStep(ParticipantOptions.step(operation));
        if (ParticipantOptions.relocates(operation)) {
            reportAsTransaction();
        }
    }

    /** Attributes the following changes to the statement at a position of the running command. */
    public void beginStatement(int next) {
        position = next;
        entryChanges.atPosition(next);
        List<Integer> steps = batch.isPresent() ? batch.get().steps() : List.of();
        if (next < steps.size() && (next == 0 || !steps.get(next).equals(steps.get(next - 1)))) {
            changes.setTransactionStep(steps.get(next));
        }
    }

    int position() {
        return position;
    }

    /** Returns the results of the running command, if it carries out a client's retryable write. */
    RetryableStatements retryable(SessionWriter sessions, Operation operation) {
        if (retryable == null) {
            retryable = new RetryableStatements(sessions, this, operation);
        }
        return retryable;
    }

    /** Adds the results of a command that has succeeded to the changes. */
    void storeResults() {
        if (retryable != null && !failed) {
            retryable.store();
        }
    }

    void endCommand() {
        if (retryable != null) {
            retryable.close();
            retryable = null;
        }
    }

    /** Whether the running command is part of a batch, and goes on after a statement's error. If not, the transaction aborts. */
    public boolean survives(CommandException error) {
        failed |= batch.isEmpty() || !batch.get().skips(error);
        return !failed;
    }

    /** Whether the running command must stop, because the router has to finish its statements on other shards. */
    public boolean awaitsRouter(Operation operation) {
        if (relocated.isPresent()) {
            return true;
        }
        if (batch.isEmpty()) {
            return entryChanges.bytes() > 0;
        }
        return changes.bytes() + entryChanges.bytes() > MAX_BATCH_BYTES
                || operation.deadline().clock().nanos() - operation.startedNanos() > MAX_BATCH_NANOS;
    }

    /** Whether the transaction stays open after a command's reply. */
    boolean continuesAfter(RawDocument reply) {
        return !failed && (batch.isPresent() || reply.find("writeErrors") == null);
    }

    GlobalIndexChanges entryChanges() {
        return entryChanges;
    }

    /** Adds the status that a router needs to a statement's reply. */
    RawDocument reply(RawDocument reply) {
        ParticipantReply participant = new ParticipantReply(
                snapshotTime, !changes.isEmpty(), batch.isPresent() && !failed, relocated, entryChanges.drain());
        relocated = Optional.empty();
        RawDocument complete = routing.isPresent() ? participant.addTo(reply) : reply;
        if (complete.size() > largestReplyBytes) {
            largestReplyBytes = complete.size();
        }
        return complete;
    }

    /** Makes the changes since the previous call visible to the transaction's reads. */
    void publishChanges() {
        List<Change> all = changes.soFar();
        overlay(all.subList(overlaid, all.size()));
        account();
    }

    /** Like {@link #publishChanges}, but the changes become visible only after {@link #publishDeferred}. */
    void deferChanges(Namespace namespace) {
        List<Change> all = changes.soFar();
        unpublished.put(namespace, List.copyOf(all.subList(overlaid, all.size())));
        account();
    }

    void publishDeferred(Namespace namespace) {
        Optional.ofNullable(unpublished.remove(namespace)).ifPresent(this::overlay);
    }

    private void account() {
        overlaid = changes.soFar().size();
        changes.checkTransaction(changes.bytes());
        unit.announceSize();
        reserve(changes.bytes());
    }

    /** Shows a collection as empty if it has been created and sharded since the snapshot. */
    void includeIfNew(CollectionEntry current) {
        Catalog catalog = snapshot.catalog();
        Optional<CollectionEntry> then = catalog.find(current.namespace());
        if (then.isEmpty()) {
            snapshot = snapshot.with(catalog.with(new CatalogChange.Create(current)));
        } else if (then.get().ident() == current.ident()
                && then.get().ownership().map(Ownership::isPrepared).orElse(true)) {
            snapshot =
                    snapshot.with(catalog.with(new CatalogChange.SetOwnership(current.ident(), current.ownership())));
        }
    }

    /** Hides all further changes from the cursors that are open now. */
    void isolateOpenCursors() {
        overlay = overlay.nextGeneration();
        snapshot = base.under(overlay, snapshot.catalog());
    }

    private void overlay(List<Change> added) {
        Catalog catalog = ChangeOverlay.apply(added, overlay, snapshot.catalog());
        if (!catalog.equals(snapshot.catalog())) {
            snapshot = snapshot.with(catalog);
        }
    }

    /** Changes are held twice: for the commit, and in the overlay. */
    private synchronized void reserve(long bytes) {
        long counted = Math.clamp(MAX_COUNTED_BYTES, 2 * bytes, 2 * bytes + CHANGE_HEAP_BYTES * overlaid);
        if (status.state == State.IN_PROGRESS) {
            memory.hold(MemoryUse.RETAINED, counted);
        }
    }

    /** Whether the running statement has left the transaction as it was when it had this many changes. */
    boolean isUnchangedSince(int count) {
        return !hasFailed() && changes.soFar().size() == count;
    }

    /** Releases the snapshot, and the locks too if the new state is final. */
    synchronized void moveTo(State next) {
        status.state = next;
        snapshot.close();
        memory.close();
        // No other writer can see these collections yet. After a commit, their counters are read from the store.
        if ((next == State.ABORTED || next == State.PREPARED) && !created.isEmpty()) {
            primary().forget(Set.copyOf(created.values()));
        }
        if (next == State.COMMITTED || next == State.ABORTED) {
            unit.close();
        }
    }
}
