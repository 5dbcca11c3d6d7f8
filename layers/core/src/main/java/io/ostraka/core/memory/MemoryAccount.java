package io.ostraka.core.memory;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.thread.RequestLocal;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The memory of one request, cursor or transaction. No method waits: {@code hold} and {@code add} throw ExceededMemoryLimit, and
 * their {@code try} forms, for memory that the caller can do without, return false. {@code hold} keeps the largest amount so far,
 * so that a request has room for its next document as it had for the last. Thread-safe.
 *
 * <p>A request's account is bound to its thread, because storage learns a value's size where no operation is at hand. Background
 * work is not charged: it runs on a fixed number of threads, in batches bounded by bytes.
 */
@NullMarked
@SuppressWarnings("EnumOrdinal") // Arrays indexed by an enum avoid boxing on every request.
public final class MemoryAccount implements AutoCloseable {
    /** Messages and documents up to this size are never charged, so that small requests run under any load. */
    public static final int EXEMPT_BYTES = 64 << 10;

    /** Copies of a message or document that can be live at once while it is evaluated, encoded and sent. */
    public static final long COPIES = 4;

    /** The work of a request is charged in these steps, and the first one of each use is free. */
    public static final long STEP_BYTES = COPIES * EXEMPT_BYTES;

    private static final MemoryUse[] USES = MemoryUse.values();
    private static final RequestLocal<MemoryAccount> CURRENT = new RequestLocal<>();
    private static final MemoryAccount UNCHARGED = closedAccount();

    /** The state to which an abandoned attempt returns. */
    @SuppressWarnings("ArrayRecordComponent")
    record Savepoint(long[] held, long expandedBytes) {}

    /** The total that a refusal would have needed. */
    record Refusal(MemoryUse use, long bytes) {}

    private final MemoryPool pool;
    private final MemoryPool.Grant grant;
    private final long[] held = new long[USES.length];
    private final long[] charged = new long[USES.length];
    private final RetainedErrors errors = new RetainedErrors();
    private final RetainedErrors receivedErrors = new RetainedErrors();
    private final MemoryAdmission admission = new MemoryAdmission(this);
    private Ceiling ceiling;
    private BooleanSupplier repeatable = () -> false;
    private @Nullable Refusal refusal;
    private long expandedBytes;

    /** The size for which the request was admitted. The account does not shrink below it. */
    private long admittedBytes;

    private volatile boolean closed;

    /** Opens an empty account. The caller must close it. */
    public MemoryAccount(MemoryPool pool, Ceiling ceiling) {
        this.pool = pool;
        this.ceiling = ceiling;
        grant = new MemoryPool.Grant(ceiling);
    }

    private static MemoryAccount closedAccount() {
        MemoryAccount account = new MemoryAccount(MemoryPool.HEAP, Ceiling.CLIENT);
        account.close();
        return account;
    }

    /** Returns the account of this thread's request. Outside a request it charges nothing. */
    public static MemoryAccount current() {
        MemoryAccount bound = CURRENT.get();
        return bound == null ? UNCHARGED : bound;
    }

    /** Runs work with this account as {@link #current}. */
    public <T> T call(Supplier<T> work) {
        return CURRENT.with(this, work);
    }

    /** Makes this the {@link #current} account of a thread that runs no other request, until {@link #unbind}. */
    public void bind() {
        var _ = CURRENT.swap(this);
    }

    public static void unbind() {
        var _ = CURRENT.swap(null);
    }

    public MemoryPool pool() {
        return pool;
    }

    public MemoryAdmission admission() {
        return admission;
    }

    /** Whether a request is being charged, as opposed to background work or the loading of stored data. */
    public boolean isCharged() {
        return !closed;
    }

    public synchronized long held(MemoryUse use) {
        return held[use.ordinal()];
    }

    public long grantedBytes() {
        return grant.bytes();
    }

    /** Whether this account holds memory while others await admission. */
    public boolean isContended() {
        return grant.bytes() > 0 && pool.hasWaiters();
    }

    public void hold(MemoryUse use, long bytes) {
        if (!raise(use, bytes, true)) {
            throw exhausted(use, bytes);
        }
    }

    public boolean tryHold(MemoryUse use, long bytes) {
        return raise(use, bytes, false);
    }

    /** Holds room to work on a stored document, or on a shard's reply, of this size. */
    public void holdDocument(int size) {
        hold(MemoryUse.DOCUMENTS, COPIES * size);
    }

    /** Holds room for a decoded value of this heap size, and for one that is derived from it. */
    public void holdDecoded(long bytes) {
        if (bytes > parsedBytes()) {
            hold(MemoryUse.DECODED, Math.max(bytes, Math.min(2 * bytes, pool.capacity())));
        }
    }

    /** The estimate of the parsed request. */
    public synchronized long parsedBytes() {
        return held(MemoryUse.PARSED) + held(MemoryUse.PARSED_CLUSTER);
    }

    public void holdReply(int size) {
        hold(MemoryUse.REPLIES, COPIES * size);
    }

    public boolean tryHoldReply(int size) {
        return tryHold(MemoryUse.REPLIES, COPIES * size);
    }

    /** Changes the bytes of a use. A negative amount always succeeds. */
    public void add(MemoryUse use, long bytes) {
        if (!change(use, bytes, true)) {
            throw exhausted(use, held(use) + bytes);
        }
    }

    public boolean tryAdd(MemoryUse use, long bytes) {
        return change(use, bytes, false);
    }

    /** Holds room for the largest expansion of variables, views or plans, which a request may repeat for each statement. */
    public void holdExpansion(long bytes) {
        if (!expand(bytes, true)) {
            throw exhausted(MemoryUse.OPERATORS, bytes);
        }
    }

    /** Holds room for an expansion that only adds detail or saves time. */
    public boolean tryHoldExpansion(long bytes) {
        long more = bytes - expandedBytes();
        return (more <= 0 || bytes <= STEP_BYTES || pool.hasSpare(more) || closed) && expand(bytes, false);
    }

    /** The part of the operators' memory that {@link #holdExpansion} holds. */
    public synchronized long expandedBytes() {
        return expandedBytes;
    }

    /** Secures room for this many more bytes, for a request that is about to become unrepeatable. */
    public synchronized void expect(long bytes) {
        long size = total() + bytes;
        if (!closed && bytes > STEP_BYTES && size > admittedBytes && size <= pool.maxBytes(ceiling)) {
            if (!grow(MemoryUse.DOCUMENTS, size, true)) {
                throw exhausted(MemoryUse.DOCUMENTS, bytes);
            }
            admittedBytes = size;
        }
    }

    boolean tryHoldExceeding(MemoryUse use, long bytes) {
        return raise(use, bytes, true);
    }

    private boolean raise(MemoryUse use, long bytes, boolean needed) {
        if (closed) {
            return true;
        }
        synchronized (this) {
            return bytes <= held(use) || set(use, bytes, needed);
        }
    }

    private boolean change(MemoryUse use, long bytes, boolean needed) {
        if (closed) {
            return true;
        }
        synchronized (this) {
            return set(use, held(use) + bytes, needed);
        }
    }

    private boolean expand(long bytes, boolean needed) {
        if (closed) {
            return true;
        }
        synchronized (this) {
            if (bytes > expandedBytes && !change(MemoryUse.OPERATORS, bytes - expandedBytes, needed)) {
                return false;
            }
            expandedBytes = Math.max(expandedBytes, bytes);
            return true;
        }
    }

    private boolean set(MemoryUse use, long bytes, boolean needed) {
        if (closed) {
            return true;
        }
        long before = held(use);
        if (bytes <= before) {
            if (record(use, bytes)) {
                pool.shrink(grant, Math.max(total(), admittedBytes));
            }
            return true;
        }
        if (use == MemoryUse.OPERATORS && bytes > Math.max(STEP_BYTES, pool.maxQueryBytes())) {
            refusal = null;
            return false;
        }
        if (record(use, bytes) && !grow(use, total(), needed)) {
            var _ = record(use, before);
            return false;
        }
        return true;
    }

    /** Notes an amount without asking the pool. Returns whether its charge has changed. */
    private boolean record(MemoryUse use, long bytes) {
        held[use.ordinal()] = bytes;
        long charge = bytes <= 0 || !ceiling.isWork()
                ? Math.max(0, bytes)
                : bytes <= STEP_BYTES ? 0 : STEP_BYTES * Math.ceilDiv(bytes, STEP_BYTES);
        long more = charge - charged[use.ordinal()];
        if (more != 0) {
            charged[use.ordinal()] = charge;
            pool.count(use, more);
        }
        return more != 0;
    }

    /** Operators hold the values that they decode, so those are counted once. */
    private long total() {
        long total = -Math.min(charged[MemoryUse.DECODED.ordinal()], charged[MemoryUse.OPERATORS.ordinal()]);
        for (long each : charged) {
            total += each;
        }
        return total;
    }

    private boolean grow(MemoryUse use, long size, boolean needed) {
        boolean granted = size <= grant.bytes()
                || pool.tryGrow(grant, ceiling, size, needed)
                || (needed && !repeatable.getAsBoolean() && pool.tryGrow(grant, ceiling.urgent(), size, true));
        if (needed && !granted) {
            refusal = new Refusal(use, size);
        }
        return granted;
    }

    synchronized void reduce(MemoryUse use, long bytes) {
        var _ = set(use, Math.min(bytes, held(use)), false);
    }

    /** Returns an overload error if the bytes could fit later, and otherwise one that a retry will not cure. */
    private synchronized CommandException exhausted(MemoryUse use, long bytes) {
        long limit = !ceiling.queues() ? pool.limit(ceiling) : pool.maxBytes(ceiling);
        if (refusal != null && refusal.bytes() <= limit) {
            return overloaded(use, bytes);
        }
        long size = refusal == null ? bytes : refusal.bytes();
        long exceeded = refusal == null ? pool.maxQueryBytes() : limit;
        refusal = null;
        return ErrorCode.EXCEEDED_MEMORY_LIMIT.because(
                "The operation needs %d bytes for %s, but the limit is %d. Process less data at once, or give the server a larger heap.",
                size, use.description(), exceeded);
    }

    /** Creates the error for work that found no room in the pool. */
    public static CommandException overloaded(MemoryUse use, long bytes) {
        return ErrorCode.EXCEEDED_MEMORY_LIMIT
                .because(
                        "The operation needs %d bytes for %s, but other operations are using the server's memory. Retry later, or give the server a larger heap.",
                        bytes, use.description())
                .asOverload();
    }

    RetainedErrors errors() {
        return errors;
    }

    RetainedErrors receivedErrors() {
        return receivedErrors;
    }

    synchronized Savepoint savepoint() {
        return new Savepoint(held.clone(), expandedBytes);
    }

    /** Says whether the running attempt can still be repeated, and returns the previous test. */
    synchronized BooleanSupplier repeatableWhile(BooleanSupplier test) {
        BooleanSupplier previous = repeatable;
        repeatable = test;
        return previous;
    }

    /** Returns the latest refusal, once. */
    synchronized @Nullable Refusal takeRefusal() {
        Refusal taken = refusal;
        refusal = null;
        return taken;
    }

    /** Releases what was charged since a savepoint. */
    synchronized void rollBack(Savepoint savepoint) {
        for (MemoryUse use : USES) {
            var _ = record(use, savepoint.held()[use.ordinal()]);
        }
        expandedBytes = savepoint.expandedBytes();
        admittedBytes = 0;
        pool.shrink(grant, total());
    }

    /** Notes the amounts with which a request enters a ceiling, and returns the size for which it must be admitted. */
    synchronized long enter(Ceiling next, MemoryUse use, long bytes) {
        ceiling = next;
        var _ = record(use, bytes);
        return total();
    }

    /** Asks for admission with this size. Returns null if none is needed. */
    synchronized MemoryPool.@Nullable Ticket requestAdmission(MemoryUse use, long size) {
        return size == 0 || closed ? null : pool.enqueue(grant, ceiling, size, use);
    }

    synchronized void admitted(long size) {
        admittedBytes = size;
    }

    synchronized Ceiling ceiling() {
        return ceiling;
    }

    /** Releases everything. Later charges succeed and have no effect, since a parallel task can outlive its request. */
    @Override
    public synchronized void close() {
        closed = true;
        for (int use = 0; use < held.length; use++) {
            if (held[use] != 0) {
                var _ = record(USES[use], 0);
            }
        }
        if (grant.bytes() > 0) {
            pool.shrink(grant, 0);
        }
    }
}
