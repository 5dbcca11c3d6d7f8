package io.ostraka.node.transaction;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.memory.MemoryBudget;
import io.ostraka.core.memory.RequestMemory;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.time.Clock;
import io.ostraka.node.catalog.Catalog;
import io.ostraka.node.change.Change;
import io.ostraka.node.lock.LockSet;
import io.ostraka.node.view.LaidChanges;
import io.ostraka.node.view.View;
import io.ostraka.node.write.ChangeList;
import io.ostraka.node.write.Term;
import io.ostraka.node.write.WriteLimits;
import io.ostraka.node.write.WriteParts;
import io.ostraka.storage.Overlay;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;

/**
 * A client's multi-document transaction: one View, what it has written laid over it, and the locks of that, all held to its
 * end. Its statements run one at a time, under their session's lock.
 */
public final class Transaction {
    enum State {
        IN_PROGRESS,
        /** No statement can be added; whether it is committed is decided elsewhere, and found in {@link io.ostraka.node.prepared.PreparedLocks}. */
        PREPARED,
        /** Proposed; what became of it stands in the session's record once the session is free. */
        COMMITTING,
        COMMITTED,
        ABORTED
    }

    /** A document of a collection, by its ident. */
    private record Touched(int collection, RecordId id) {}

    private final RawDocument lsid;
    private final long number;
    private final Term term;
    private final LockSet locks;
    private final long startedNanos;
    private final ChangeList changes;
    private final Overlay overlay = new Overlay();
    private final Set<Namespace> locked = new HashSet<>();
    private final Set<Namespace> created = new HashSet<>();
    private final Set<Touched> touched = new HashSet<>();
    private final Set<UUID> collections = new HashSet<>();
    private final MemoryBudget.Reservation memory = MemoryBudget.HEAP.open(MemoryBudget.Use.RETAINED);
    private View view;
    private int laid;
    private boolean failed;
    private volatile State state = State.IN_PROGRESS;
    private volatile boolean byClient;

    /** @param opening opens what its statements see, under what they write */
    Transaction(WriteParts parts, RawDocument lsid, long number, Term term, Function<Overlay, View> opening) {
        view = opening.apply(overlay); // may wait for its time, and fail, so before anything is held
        this.lsid = lsid;
        this.number = number;
        this.term = term;
        startedNanos = parts.clock().nanos();
        changes = parts.changes();
        locks = term.locks().begin();
    }

    RawDocument lsid() {
        return lsid;
    }

    long number() {
        return number;
    }

    Term term() {
        return term;
    }

    LockSet locks() {
        return locks;
    }

    long startedNanos() {
        return startedNanos;
    }

    ChangeList changes() {
        return changes;
    }

    /** What its statements see. */
    View view() {
        return view;
    }

    State state() {
        return state;
    }

    void become(State next) {
        state = next;
        memory.close();
    }

    /** Whether its client has aborted it. */
    boolean isAbortedByClient() {
        return state == State.ABORTED && byClient;
    }

    /** The collection's lock has been taken; false if it was before. */
    boolean locks(Namespace namespace) {
        return locked.add(namespace);
    }

    /** The collections it may have written to. */
    Map<Namespace, UUID> written() {
        Map<Namespace, UUID> all = new HashMap<>();
        for (Namespace each : locked) {
            view.catalog().find(each).ifPresent(entry -> all.put(each, entry.uuid()));
        }
        return all;
    }

    boolean isLocked(Namespace namespace) {
        return locked.contains(namespace);
    }

    void creates(Namespace namespace) {
        created.add(namespace);
    }

    boolean hasCreated(Namespace namespace) {
        return created.contains(namespace);
    }

    /** The document is locked and known not to have changed since the View. */
    void touches(int collection, RecordId id) {
        touched.add(new Touched(collection, id));
    }

    boolean hasTouched(int collection, RecordId id) {
        return touched.contains(new Touched(collection, id));
    }

    void changes(UUID collection) {
        collections.add(collection);
    }

    Set<UUID> collections() {
        return collections;
    }

    /** A statement was answered with errors: nothing of the transaction will stand. */
    void fail() {
        failed = true;
    }

    boolean hasFailed() {
        return failed;
    }

    /** Lets later reads see what was added to the changes since the last call. */
    void lay() {
        List<Change> all = changes.soFar();
        Catalog catalog = LaidChanges.lay(all.subList(laid, all.size()), overlay, view.catalog());
        laid = all.size();
        if (catalog != view.catalog()) {
            view = view.with(catalog);
        }
        WriteLimits.checkTransaction(changes.bytes());
        reserve(changes.bytes());
    }

    /** Changes are held twice: for the commit, and in the overlay that the transaction reads. */
    private synchronized void reserve(long bytes) {
        if (state == State.IN_PROGRESS
                && bytes > RequestMemory.EXEMPT_BYTES
                && !memory.growTo(2 * bytes, Clock.SYSTEM, 0, () -> {})) {
            throw RequestMemory.exhausted("hold a transaction", bytes).labelled("TransientTransactionError");
        }
    }

    /** Its statements are over, and its locks stay until somebody decides. */
    synchronized void prepare() {
        state = State.PREPARED;
        view.close();
        memory.close();
    }

    /** It could not be prepared: lets go of everything. */
    void unprepare() {
        state = State.ABORTED;
        locks.close();
    }

    /** Lets go of everything. Nothing of it will ever be seen. */
    synchronized void abort(boolean asked) {
        if (state == State.IN_PROGRESS) {
            byClient = asked;
            state = State.ABORTED;
            view.close();
            memory.close();
            locks.close();
        }
    }
}
