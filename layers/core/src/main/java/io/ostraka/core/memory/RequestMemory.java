package io.ostraka.core.memory;

import io.ostraka.core.bson.Decoding;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.time.Clock;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The memory that one request reserves for large documents and replies, held until its reply has been sent. It is bound
 * to the request's thread because storage learns a value's size where no operation is at hand. Background work is not
 * charged: it runs on a fixed number of threads, in batches bounded by bytes.
 */
@NullMarked
public final class RequestMemory implements AutoCloseable {
    /** Messages and documents up to this size are never charged, so that small requests run under any load. */
    public static final int EXEMPT_BYTES = 64 << 10;

    /** Copies of a message or document that can be live at once while it is evaluated, encoded and sent. */
    public static final long COPIES = 4;

    public static final long WAIT_TIMEOUT_NANOS = 60_000_000_000L;

    private static final long STALLED_NANOS = 1_000_000_000L;

    private static final ScopedValue<RequestMemory> CURRENT = ScopedValue.newInstance();
    private static final ScopedValue<Decoded> DECODED = ScopedValue.newInstance();
    private static final RequestMemory UNCHARGED = closedInstance();

    /** The reservation of the running computation, and the part of it that operators can still borrow. */
    private record Decoded(MemoryBudget.Reservation reservation, AtomicLong available) {}

    private record LastRead(int size, long reservedBefore) {}

    private final MemoryBudget.Reservation documents;
    private final MemoryBudget.Reservation lockHolderDocuments;
    private final MemoryBudget.Reservation stalledDocuments;
    private final AtomicInteger collectionLocks = new AtomicInteger();
    private final AtomicInteger lockSets = new AtomicInteger();
    private final MemoryBudget.Reservation replies;
    private final QueryMemory query;
    private final RetainedErrors errors = new RetainedErrors();
    private final RetainedErrors receivedErrors = new RetainedErrors();
    private final MemoryBudget budget;
    private final Clock clock;
    private volatile Runnable interruption = () -> {};
    private volatile DecodeSlots.@Nullable Slot slot;
    private volatile @Nullable LastRead lastRead;
    private volatile long slotBytes;
    private volatile boolean closed;

    public RequestMemory(MemoryBudget budget, Clock clock) {
        documents = budget.open(MemoryBudget.Use.DOCUMENTS);
        lockHolderDocuments = budget.open(MemoryBudget.Use.LOCK_HOLDERS);
        stalledDocuments = budget.open(MemoryBudget.Use.STALLED_WRITERS);
        replies = budget.open(MemoryBudget.Use.REPLIES);
        query = new QueryMemory(budget);
        this.budget = budget;
        this.clock = clock;
    }

    private static RequestMemory closedInstance() {
        RequestMemory memory = new RequestMemory(MemoryBudget.HEAP, Clock.SYSTEM);
        memory.close();
        return memory;
    }

    public static RequestMemory current() {
        return CURRENT.orElse(UNCHARGED);
    }

    public QueryMemory query() {
        return query;
    }

    RetainedErrors errors() {
        return errors;
    }

    RetainedErrors receivedErrors() {
        return receivedErrors;
    }

    /** Runs a request with this instance as {@link #current}. */
    public <T, X extends Throwable> T call(ScopedValue.CallableOp<T, X> request) throws X {
        return ScopedValue.where(CURRENT, this).call(request);
    }

    /** Sets the check that ends a wait when the request is killed or times out. */
    public void interruptWith(Runnable check) {
        if (!closed) {
            interruption = check;
        }
    }

    /** Runs a command, which waits for a slot wherever it decodes a large value. */
    public <T> T withDecodeSlots(DecodeSlots slots, Supplier<T> command) {
        return Decoding.guarded(bytes -> beforeDecoding(slots, bytes), command);
    }

    private void beforeDecoding(DecodeSlots slots, long bytes) {
        if (closed || query.coversDecoding(bytes) || !slots.isNeededFor(bytes) || DECODED.isBound()) {
            return;
        }
        DecodeSlots.Slot held = slot;
        if (held == null || !held.covers(bytes)) {
            releaseSlot();
            slotBytes = bytes;
            slot = slots.acquire(bytes, query::checkInterrupted);
        }
    }

    /** Lets the next request decode, unless this one is still charged for its values, as a join is, and memory is short. */
    public void yieldDecodeSlot() {
        DecodeSlots.Slot held = slot;
        if (held != null && (query.expandedBytes() < slotBytes || held.leavesRoomFor(slotBytes))) {
            releaseSlot();
        }
    }

    private void releaseSlot() {
        DecodeSlots.Slot held = slot;
        if (held != null) {
            slot = null;
            held.release();
        }
    }

    /** Waits for room to work on stored documents of this size, one at a time. */
    public void reserveDocument(int bytes) {
        yieldDecodeSlot();
        lastRead = new LastRead(bytes, documents.bytes());
        boolean granted;
        if (lockSets.get() > 0) {
            granted = charge(bytes) <= Math.max(lockHolderDocuments.bytes(), stalledDocuments.bytes())
                    || reserve(documents, bytes, 0)
                    || reserve(lockHolderDocuments, bytes, WAIT_TIMEOUT_NANOS);
        } else if (collectionLocks.get() > 0 && bytes > EXEMPT_BYTES && !closed) {
            lockHolderDocuments.close();
            granted = reserveUnderCollectionLock(bytes);
        } else {
            lockHolderDocuments.close();
            stalledDocuments.close();
            granted = reserve(documents, bytes, WAIT_TIMEOUT_NANOS);
        }
        if (!granted) {
            throw exhausted("read a document", bytes);
        }
    }

    /** The holders of the usual share can be queued behind a DDL operation that waits for this request's lock. */
    private boolean reserveUnderCollectionLock(int bytes) {
        long start = clock.nanos();
        boolean granted = charge(bytes) <= stalledDocuments.bytes()
                || documents.growUnless(
                        () -> clock.nanos() - start >= STALLED_NANOS && reserve(stalledDocuments, bytes, 0),
                        charge(bytes),
                        clock,
                        WAIT_TIMEOUT_NANOS,
                        interruption);
        if (closed) {
            documents.close(); // A parallel task outlived its request.
        }
        return granted;
    }

    /** Does for a collection lock what {@link #markLockHolder} does for document locks. */
    public Runnable markCollectionLockHolder() {
        if (collectionLocks.getAndIncrement() == 0 && lockSets.get() == 0) {
            stalledDocuments.close();
            lockHolderDocuments.close();
        }
        return collectionLocks::decrementAndGet;
    }

    /**
     * Keeps this request from waiting for the documents of writers that wait for its locks. Call it before locking.
     *
     * @return ends this state; it does not keep the request alive, so it can outlive it
     */
    public Runnable markLockHolder() {
        if (lockSets.getAndIncrement() == 0) {
            lockHolderDocuments.close(); // The request may now wait for another lock holder.
        }
        return lockSets::decrementAndGet;
    }

    /** Undoes the reservation for the document that this request has just read. The caller must not keep it. */
    public static void discardDocument(int bytes) {
        if (bytes > EXEMPT_BYTES) {
            RequestMemory request = current();
            LastRead last = request.lastRead;
            if (last != null && last.size() == bytes) {
                request.lastRead = null;
                request.documents.shrinkTo(last.reservedBefore());
            }
        }
    }

    /** The bytes reserved for documents, to pass to {@link #releaseDocumentsAbove}. */
    public long documentBytes() {
        return documents.bytes();
    }

    /** Releases what an abandoned attempt of a write has reserved. The caller must not keep its documents. */
    public void releaseDocumentsAbove(long bytes) {
        documents.shrinkTo(bytes);
        lockHolderDocuments.close();
        stalledDocuments.close();
    }

    private static long charge(int bytes) {
        return COPIES * EXEMPT_BYTES * Math.ceilDiv(bytes, EXEMPT_BYTES);
    }

    /** Waits for room for decoded values, then runs a computation that must not wait for other requests. */
    public <T> T withDecoded(long bytes, Supplier<T> computation) {
        if (DECODED.isBound()) {
            return computation.get(); // A second reservation could wait for the first, which covers the same document.
        }
        try (MemoryBudget.Reservation decoded = budget.open(MemoryBudget.Use.DECODED)) {
            awaitDecoded(decoded, Math.min(bytes, budget.maxDecodedBytes()));
            return ScopedValue.where(DECODED, new Decoded(decoded, new AtomicLong(decoded.bytes())))
                    .call(computation::get);
        }
    }

    /**
     * Waits until the enclosing {@link #withDecoded} holds this many bytes. The oldest computation never waits, so this
     * cannot deadlock; it fails with ExceededMemoryLimit before it would exhaust the heap.
     */
    public void growDecoded(long bytes) {
        if (bytes > budget.maxDecodedBytes()) {
            throw ErrorCode.EXCEEDED_MEMORY_LIMIT.because(
                    "Modifying the document needs more than %d bytes. Change fewer array elements at once, or give the server a larger heap.",
                    budget.maxDecodedBytes());
        }
        MemoryBudget.Reservation decoded = DECODED.get().reservation();
        if (!closed && bytes > decoded.bytes()) {
            awaitDecoded(decoded, bytes);
            if (budget.reserved(MemoryBudget.Use.DECODED) > budget.maxDecodedBytes()) {
                throw exhausted("build a decoded document", bytes);
            }
        }
    }

    private void awaitDecoded(MemoryBudget.Reservation decoded, long bytes) {
        if (!closed && !decoded.growTo(bytes, clock, WAIT_TIMEOUT_NANOS, interruption)) {
            throw exhausted("build a decoded document", bytes);
        }
    }

    /**
     * Takes up to this many of the bytes that {@link #withDecoded} holds for the running computation, so that its operators
     * do not reserve them again. A negative amount gives bytes back. Returns the amount taken.
     */
    public static long borrowDecoded(long bytes) {
        if (!DECODED.isBound()) {
            return Math.min(0, bytes);
        }
        return Math.min(bytes, DECODED.get().available().getAndUpdate(left -> Math.max(0, left - bytes)));
    }

    /** Waits for room for a reply of this size. */
    public void reserveReply(int bytes) {
        if (!reserve(replies, bytes, WAIT_TIMEOUT_NANOS)) {
            throw exhausted("build a reply", bytes);
        }
    }

    /** Reserves room for a reply of this size without waiting. */
    public boolean tryReserveReply(int bytes) {
        return reserve(replies, bytes, 0);
    }

    private boolean reserve(MemoryBudget.Reservation reservation, int bytes, long timeoutNanos) {
        if (bytes <= EXEMPT_BYTES || closed) {
            return true;
        }
        boolean granted = reservation.growTo(charge(bytes), clock, timeoutNanos, interruption);
        if (closed) {
            reservation.close(); // A parallel task outlived its request.
        }
        return granted;
    }

    /** Whether other requests wait for memory of a kind that this one holds. */
    public boolean isContended() {
        return documents.isContended()
                || stalledDocuments.isContended()
                || lockHolderDocuments.isContended()
                || replies.isContended();
    }

    /** Creates the error for work that found no room in the budget. */
    public static CommandException exhausted(String action, long bytes) {
        return ErrorCode.EXCEEDED_MEMORY_LIMIT.because(
                "Cannot %s of %d bytes: other operations are using the server's memory budget. Retry later, or give the server a larger heap.",
                action, bytes);
    }

    @Override
    public void close() {
        closed = true;
        documents.close();
        lockHolderDocuments.close();
        stalledDocuments.close();
        replies.close();
        query.close();
        releaseSlot();
    }
}
