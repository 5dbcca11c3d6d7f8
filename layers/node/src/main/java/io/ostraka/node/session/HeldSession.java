package io.ostraka.node.session;

import static io.ostraka.core.error.ErrorCode.INTERRUPTED_DUE_TO_REPL_STATE_CHANGE;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.time.Clock;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.change.OplogRow;
import io.ostraka.node.lock.LockSet;
import io.ostraka.node.view.CatalogWatch;
import io.ostraka.node.view.LatestSnapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.node.write.PrimaryState;
import io.ostraka.node.write.SessionCache.Stored;
import io.ostraka.node.write.SessionRecord;
import io.ostraka.node.write.StatementResults;
import io.ostraka.node.write.WriteUnit;
import io.ostraka.node.write.WriteUnits;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;

/**
 * A session that a retryable write holds until the outcomes of all its proposals are known, so that a retry waits for
 * the first attempt. Not thread-safe.
 */
@NullMarked
public final class HeldSession implements AutoCloseable {
    /** The session of a non-retryable write, which records nothing. */
    @SuppressWarnings("NullAway") // Its fields are read only if isRetryable().
    public static final HeldSession NONE = new HeldSession(
            null, null, null, null, null, null, Optional.empty(), SessionRecord.fresh(RawDocument.EMPTY, 0), null);

    /** Twice what a full batch can fill. Only a client that reuses a txnNumber for further statement IDs reaches it. */
    private static final int MAX_PARTS = 200_000;

    private final Snapshots snapshots;
    private final Clock clock;
    private final PrimaryState primary;
    private final LockSet lock;
    private final LatestSnapshot present;
    private final CollectionEntry collection;
    /** Counts this command and each of its unresolved proposals. */
    private final AtomicInteger holders = new AtomicInteger(1);

    private Optional<Stored> stored;
    /** Proposals whose outcome this command has not seen. */
    private int unsettled;

    private SessionRecord record;
    /** The parts from before this command. */
    private final OverflowResults overflow;
    /** The results that this command has moved to parts, or that are too many to scan. */
    private final StatementResults indexed = new StatementResults();
    /** No later statement has a result, so a new one needs no search. */
    private int lastRecorded;

    private final Map<Integer, RawDocument> fresh = new LinkedHashMap<>();
    private final Map<Integer, RawDocument> idle = new LinkedHashMap<>();

    /**
     * Holds a locked session.
     *
     * @param present the snapshot of the record; closed with this session at the latest
     * @param collection {@code config.transactions}
     * @param record the record of the command's txnNumber
     */
    HeldSession(
            Snapshots snapshots,
            Clock clock,
            PrimaryState primary,
            LockSet lock,
            LatestSnapshot present,
            CollectionEntry collection,
            Optional<Stored> stored,
            SessionRecord record,
            OverflowResults overflow) {
        this.snapshots = snapshots;
        this.clock = clock;
        this.primary = primary;
        this.lock = lock;
        this.present = present;
        this.collection = collection;
        this.stored = stored;
        this.record = record;
        this.overflow = overflow;
        lastRecorded = Math.max(
                record.parts() == 0 ? -1 : overflow.last(),
                OverflowResults.span(record.runs()).last());
        if (record.isFull()) {
            indexed.addAll(record.runs());
        }
    }

    /** Whether this is a retryable write, whose statements are recorded. */
    public boolean isRetryable() {
        return lock != null;
    }

    /** Returns the snapshot for the write, reusing the record's while it is current. */
    public LatestSnapshot snapshot(WriteUnits units) {
        return isRetryable() ? present : units.newSnapshot();
    }

    /**
     * Waits for a catalog change. A retryable write restarts instead, so that it waits without holding its session.
     */
    public void awaitOrRestart(CatalogWatch watch) {
        if (isRetryable()) {
            throw new RestartWriteException(watch);
        }
        watch.await();
    }

    /** Returns the statement's original result, if it has run. */
    public Optional<RawDocument> first(int statement) {
        if (!isRetryable() || statement > lastRecorded) {
            return Optional.empty();
        }
        return indexed.find(statement).or(() -> record.first(statement)).or(() -> overflow.find(statement));
    }

    /**
     * Notes a statement that changed nothing. It is recorded with the command's next change, after which a retry must
     * not rerun it.
     */
    public void idle(int statement, RawDocument answer) {
        if (isRetryable() && first(statement).isEmpty()) {
            idle.put(statement, answer);
        }
    }

    /** Returns the statement's identity for its oplog entries. */
    public Optional<OplogRow.Statement> statement(int number) {
        return Optional.of(new OplogRow.Statement(record.lsid(), record.number(), number));
    }

    /** Notes a statement that makes a change in the current proposal. */
    public void recordResult(int statement, RawDocument answer) {
        fresh.put(statement, answer.compact());
    }

    /** Discards the results noted for the current proposal. */
    public void discardResults() {
        fresh.clear();
    }

    /** Adds the session record to an otherwise complete unit that changes a collection, and holds the session until its outcome is known. */
    public void addTo(WriteUnit unit, UUID touched) {
        addTo(unit, touched, unit.locks());
    }

    /** Adds the session record to a unit whose changes commit under another writer's locks. */
    public void addTo(WriteUnit unit, UUID touched, LockSet locks) {
        if (fresh.isEmpty()) {
            return;
        }
        if (locks.leadership() != lock.leadership()) {
            // The session was locked in an earlier term and may now have another holder.
            throw INTERRUPTED_DUE_TO_REPL_STATE_CHANGE.because(
                    "The primary stepped down during the write. Retry the operation.");
        }
        if (record.parts() >= MAX_PARTS) {
            throw ErrorCode.BSON_OBJECT_TOO_LARGE.because(
                    "The stored results of txnNumber %d are too large. Use a new txnNumber for each write command.",
                    record.number());
        }
        Optional<Stored> storedBefore = stored;
        SessionRecord before = record;
        Map<Integer, RawDocument> answers = new LinkedHashMap<>(idle);
        answers.putAll(fresh);
        lastRecorded = Math.max(lastRecorded, Collections.max(answers.keySet()));
        record = record.with(answers, Optional.of(touched), clock.wallMillis());
        int firstChange = Collections.min(fresh.keySet());
        fresh.clear();
        idle.clear();
        List<SessionRecord.Run> moved = record.isFull() ? record.runs() : List.of();
        if (!moved.isEmpty()) {
            indexed.addAll(moved);
            record = ResultParts.append(unit, record);
        }
        stored = Optional.of(put(snapshots, unit, collection, stored, record));
        unsettled++;
        unit.changes().completion().onRefused(() -> {
            record = before;
            stored = storedBefore;
            // An unordered batch continues, and must not take the rejected statements for completed ones.
            indexed.removeAll(moved);
            answers.keySet().removeIf(statement -> statement >= firstChange);
            idle.putAll(answers);
            unsettled--;
        });
        unit.changes().completion().onApplied(() -> unsettled--);
        holders.incrementAndGet();
        locks.whenClosed(this::release);
    }

    /** Replaces a session's stored record and removes the overflow results of older txnNumbers. */
    static Stored put(
            Snapshots snapshots,
            WriteUnit unit,
            CollectionEntry collection,
            Optional<Stored> stored,
            SessionRecord record) {
        RawDocument raw = record.toRaw();
        if (stored.isEmpty()) {
            return new Stored(unit.insertInternal(collection, raw), raw, record);
        }
        SessionRecord had = stored.get().record();
        if (had.parts() > 0 && (had.number() != record.number() || record.parts() == 0)) {
            ResultParts.drop(snapshots, unit, had);
        }
        unit.changes()
                .replaceInternal(collection, stored.get().id(), stored.get().raw(), raw);
        return new Stored(stored.get().id(), raw, record);
    }

    private void release() {
        if (holders.decrementAndGet() == 0) {
            if (unsettled == 0) {
                stored.ifPresent(known -> primary.sessions().putBack(record.lsid(), known));
            }
            lock.close();
        }
    }

    @Override
    public void close() {
        if (isRetryable()) {
            present.close();
            release();
        }
    }

    /** Whether any of these statements has run. */
    public boolean hasRunAny(List<Integer> statements) {
        return statements.stream().anyMatch(statement -> first(statement).isPresent());
    }
}
