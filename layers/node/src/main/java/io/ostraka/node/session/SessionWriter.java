package io.ostraka.node.session;

import static io.ostraka.core.error.ErrorCode.INCOMPLETE_TRANSACTION_HISTORY;
import static io.ostraka.core.error.ErrorCode.TRANSACTION_TOO_OLD;
import static io.ostraka.node.write.ReservedCollections.TRANSACTIONS;
import static io.ostraka.node.write.ReservedCollections.TRANSACTION_PARTS;

import io.ostraka.command.transaction.RouterTimestamp;
import io.ostraka.command.transaction.TransactionId;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.check.CheckedMode;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.time.Clock;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.collection.CollectionWriter;
import io.ostraka.node.lock.LockSet;
import io.ostraka.node.view.CatalogWatch;
import io.ostraka.node.view.LatestSnapshot;
import io.ostraka.node.view.Lookup;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.node.write.PrimaryState;
import io.ostraka.node.write.SessionCache;
import io.ostraka.node.write.SessionRecord;
import io.ostraka.node.write.StatementResults;
import io.ostraka.node.write.WriteUnit;
import io.ostraka.node.write.WriteUnits;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/** Stores the session records from which retried writes get their original results. Thread-safe. */
@NullMarked
public final class SessionWriter {
    /** A merge rewrites stored records, which can be far larger than the records that it receives. */
    private static final long MERGE_BATCH_BYTES = 4 << 20;

    /** Lets a retryable write abort the older transaction of its session, or fail if it reuses its txnNumber. */
    @FunctionalInterface
    public interface Listener {
        void started(RawDocument lsid, long txnNumber);
    }

    private final WriteUnits units;
    private final Snapshots snapshots;
    private final CollectionWriter collections;
    private final Clock clock;
    private final Listener listener;

    public SessionWriter(
            WriteUnits units, Snapshots snapshots, CollectionWriter collections, Clock clock, Listener listener) {
        this.units = units;
        this.snapshots = snapshots;
        this.collections = collections;
        this.clock = clock;
        this.listener = listener;
    }

    /**
     * Runs a write while holding its session. During a critical section it releases the session, which the migration
     * needs, and then restarts as a retry. Throws TransactionTooOld for an outdated txnNumber.
     *
     * @param write receives {@link HeldSession#NONE} if the operation has no {@code txnNumber}
     */
    public <T> T held(Operation operation, Function<HeldSession, T> write) {
        // All waits share the first timeout.
        CatalogWatch watch = null;
        while (true) {
            operation.checkAlive();
            if (watch != null) {
                watch.note();
            }
            try (HeldSession session = hold(operation)) {
                return write.apply(session);
            } catch (RestartWriteException blocked) {
                watch = watch == null ? blocked.watch() : watch;
                watch.await();
            }
        }
    }

    private HeldSession hold(Operation operation) {
        if (operation.options().txnNumber().isEmpty()
                || operation.options().lsid().isEmpty()
                || operation.isInTransaction()) {
            return HeldSession.NONE;
        }
        return hold(
                operation.options().lsid().get(),
                operation.options().txnNumber().getAsLong(),
                operation);
    }

    /**
     * Whether any of {@code count} consecutive statements has run here; waits if one is running. Throws TransactionTooOld for an outdated txnNumber.
     */
    public boolean hasRun(RawDocument lsid, long number, int statement, int count, Operation operation) {
        RouterTimestamp.ATTEMPT
                .of(operation)
                .ifPresent(attempt -> units.primary().attempts().announce(lsid.compact(), attempt));
        try (HeldSession session = hold(lsid.compact(), number, operation)) {
            return session.hasRunAny(
                    IntStream.range(statement, statement + count).boxed().toList());
        }
    }

    private HeldSession hold(RawDocument lsid, long number, Operation operation) {
        prepare(operation);
        PrimaryState primary = units.primary();
        return load(primary, primary.prepared().session(lsid, number, operation), lsid, number, operation);
    }

    /** Locks a retryable write's session for an internal transaction, without waiting. The lock joins those of its unit. */
    public HeldSession holdInTransaction(WriteUnit unit, TransactionId write, Operation operation) {
        if (!unit.locks().trySession(write.lsid())) {
            throw ErrorCode.WRITE_CONFLICT.because("Another attempt of this retryable write is running");
        }
        return load(unit.primary(), unit.primary().locks().begin(), write.lsid(), write.number(), operation);
    }

    private HeldSession load(PrimaryState primary, LockSet lock, RawDocument lsid, long number, Operation operation) {
        LatestSnapshot present = new LatestSnapshot(snapshots);
        boolean held = false;
        try {
            CollectionEntry collection = snapshots.catalog().get(TRANSACTIONS);
            Optional<SessionCache.Stored> cached = primary.sessions().take(lsid);
            if (cached.isPresent() && CheckedMode.samples(number)) {
                checkCached(primary, cached.get(), stored(collection, lsid));
            }
            Optional<SessionCache.Stored> stored = cached.or(() -> stored(present.get(), collection, lsid));
            SessionRecord record = stored.map(SessionCache.Stored::record)
                    .filter(found -> found.number() >= number)
                    .orElseGet(() -> SessionRecord.fresh(lsid, number));
            if (record.number() > number) {
                throw TRANSACTION_TOO_OLD.because(
                        "Retryable write with txnNumber %d is prohibited on this session because a newer one with "
                                + "txnNumber %d has already started",
                        number, record.number());
            }
            if (record.committed()) {
                throw INCOMPLETE_TRANSACTION_HISTORY.because(
                        "txnNumber %d of this session belongs to a transaction that has been committed", number);
            }
            RouterTimestamp.ATTEMPT
                    .of(operation)
                    .ifPresent(attempt -> primary.attempts().check(lsid, attempt));
            listener.started(lsid, number);
            HeldSession session = new HeldSession(
                    snapshots, clock, primary, lock, present, collection, stored, record, overflow(primary, record));
            held = true;
            return session;
        } finally {
            if (!held) {
                present.close();
                lock.close();
            }
        }
    }

    private OverflowResults overflow(PrimaryState primary, SessionRecord record) {
        return new OverflowResults(snapshots, primary.partIndexes(), record);
    }

    /**
     * Adds the commit record to a transaction's changes, unless a migration has brought a higher txnNumber.
     *
     * @param changed the changed collections
     */
    public void commit(WriteUnit unit, RawDocument lsid, long number, Set<UUID> changed) {
        CollectionEntry collection = snapshots.catalog().get(TRANSACTIONS);
        forgetCached(unit.primary(), lsid);
        Optional<SessionCache.Stored> stored = stored(collection, lsid);
        if (stored.isEmpty() || stored.get().record().number() <= number) {
            SessionRecord record = new SessionRecord(lsid, number, clock.wallMillis(), changed, 0, List.of(), true);
            var _ = HeldSession.put(snapshots, unit, collection, stored, record);
        }
    }

    /** Returns a session's current record. */
    public Optional<SessionRecord> find(RawDocument lsid) {
        try (Snapshot snapshot = snapshots.open()) {
            return find(snapshot, lsid);
        }
    }

    /** Creates the session collections if needed. Must be called before taking locks. */
    public void prepare(Operation operation) {
        for (Namespace namespace : List.of(TRANSACTIONS, TRANSACTION_PARTS)) {
            if (snapshots.catalog().find(namespace).isEmpty()) {
                // The client's shard version does not apply to these collections.
                Operation own = Operation.ofProcess("sessions", namespace.database(), operation.deadline());
                collections.createImplicitly(namespace, own);
            }
        }
    }

    /** After a stepdown, the next primary may have changed the record. */
    private static void checkCached(
            PrimaryState primary, SessionCache.Stored cached, Optional<SessionCache.Stored> stored) {
        boolean equal = stored.filter(
                        found -> found.id().equals(cached.id()) && found.raw().equals(cached.raw()))
                .isPresent();
        CheckedMode.that(
                equal || primary.leadership().isOver(),
                "the session cache has %s, but the store has %s",
                cached.raw(),
                stored.map(SessionCache.Stored::raw));
    }

    private Optional<SessionCache.Stored> stored(CollectionEntry collection, RawDocument lsid) {
        try (Snapshot snapshot = snapshots.open()) {
            return stored(snapshot, collection, lsid);
        }
    }

    private static Optional<SessionCache.Stored> stored(
            Snapshot snapshot, CollectionEntry collection, RawDocument lsid) {
        return Lookup.byId(snapshot, collection, id(lsid))
                .map(found -> SessionCache.Stored.read(found.id(), found.document()));
    }

    private static KeyString id(RawDocument lsid) {
        return KeyString.of(lsid.toBson());
    }

    /**
     * Merges another shard's records: the higher txnNumber wins, and equal ones combine their statements. Idempotent.
     *
     * @param records up to about a thousand records, each with any subset of its results. Their part counts are ignored.
     */
    public void merge(List<SessionRecord> records, Operation operation) {
        if (records.isEmpty()) {
            return;
        }
        prepare(operation);
        List<SessionRecord> remaining = records;
        while (!remaining.isEmpty()) {
            remaining = isSuperseded(remaining.getFirst())
                    ? remaining.subList(1, remaining.size())
                    : mergeUnlessBusy(remaining, operation);
        }
    }

    /** Needs no lock, because a stored txnNumber never decreases. Otherwise a merge would wait for each busy session in turn. */
    private boolean isSuperseded(SessionRecord record) {
        try (Snapshot snapshot = snapshots.open()) {
            return find(snapshot, record.lsid())
                    .filter(stored -> stored.number() > record.number())
                    .isPresent();
        }
    }

    /** Waits only for the first session: a transaction can hold one session while it needs another. Returns those skipped. */
    private List<SessionRecord> mergeUnlessBusy(List<SessionRecord> records, Operation operation) {
        try (WriteUnit unit = units.begin()) {
            PrimaryState primary = unit.primary();
            LockSet locks = unit.locks();
            locks.session(records.getFirst().lsid(), operation);
            List<SessionRecord> locked = new ArrayList<>(List.of(records.getFirst()));
            List<SessionRecord> skipped = new ArrayList<>();
            Set<RawDocument> seen = new HashSet<>(Set.of(records.getFirst().lsid()));
            records.subList(1, records.size())
                    .forEach(record -> (seen.add(record.lsid()) && locks.trySession(record.lsid()) ? locked : skipped)
                            .add(record));
            CollectionEntry collection = snapshots.catalog().get(TRANSACTIONS);

            for (SessionRecord record : locked) {
                if (unit.changes().bytes() >= MERGE_BATCH_BYTES) {
                    skipped.add(record);
                    continue;
                }
                forgetCached(primary, record.lsid());
                Optional<SessionCache.Stored> stored = stored(collection, record.lsid());
                Optional<SessionRecord> own = stored.map(SessionCache.Stored::record);
                SessionRecord next = united(
                        primary,
                        own.filter(mine -> mine.number() >= record.number()).orElseGet(record::withoutResults),
                        record);
                if (!own.equals(Optional.of(next))) {
                    if (next.isFull()) {
                        next = ResultParts.append(unit, next);
                    }
                    var _ = HeldSession.put(snapshots, unit, collection, stored, next);
                }
            }
            unit.commit(operation);
            return skipped;
        }
    }

    private SessionRecord united(PrimaryState primary, SessionRecord mine, SessionRecord other) {
        if (mine.number() > other.number()) {
            return mine;
        }
        StatementResults results = new StatementResults();
        results.addAll(mine.runs());
        results.addAll(overflow(primary, mine).missing(other.runs()));
        Set<UUID> changed = new LinkedHashSet<>(mine.collections());
        changed.addAll(other.collections());
        return new SessionRecord(
                mine.lsid(),
                mine.number(),
                Math.max(mine.wallMillis(), other.wallMillis()),
                changed,
                mine.parts(),
                results.toRuns(),
                mine.committed() || other.committed());
    }

    /** Invalidates a cached record before it is written directly. The caller holds the session lock. */
    private static void forgetCached(PrimaryState primary, RawDocument lsid) {
        var _ = primary.sessions().take(lsid);
    }

    /** Reads a session's record from a snapshot. */
    public Optional<SessionRecord> find(Snapshot snapshot, RawDocument lsid) {
        return snapshot.find(TRANSACTIONS)
                .flatMap(collection -> Lookup.byId(snapshot, collection, id(lsid)))
                .map(found -> SessionRecord.of(found.document()));
    }

    /**
     * Deletes the records of idle sessions.
     *
     * @param lsids up to about a hundred sessions
     * @param before the wall time that their last write must precede
     * @return the number deleted
     */
    public int forget(List<RawDocument> lsids, long before, Operation operation) {
        Optional<CollectionEntry> collection = snapshots.catalog().find(TRANSACTIONS);
        if (collection.isEmpty()) {
            return 0;
        }
        try (WriteUnit unit = units.begin()) {
            PrimaryState primary = unit.primary();
            LockSet locks = unit.locks();

            int forgotten = 0;
            for (RawDocument lsid : lsids) {
                Optional<SessionCache.Stored> stored =
                        locks.trySession(lsid) ? stored(collection.get(), lsid) : Optional.empty();
                if (stored.isPresent()) {
                    forgetCached(primary, lsid);
                    SessionRecord record = stored.get().record();
                    if (record.wallMillis() < before) {
                        ResultParts.drop(snapshots, unit, record);
                        unit.deleteInternal(
                                collection.get(),
                                stored.get().id(),
                                stored.get().raw());
                        forgotten++;
                    }
                }
            }
            unit.commit(operation);
            return forgotten;
        }
    }
}
