package io.ostraka.core.memory;

import java.util.Arrays;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.Iterator;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * Grants the heap to {@linkplain MemoryAccount accounts}, and keeps the queue of those that await admission. Thread-safe.
 *
 * <p>An account may take half of what is free under its ceiling, so there is always room for a smaller one. One account for each
 * ceiling may exceed it, and does not count towards it. That right passes to the oldest waiter, so every queue advances.
 */
@NullMarked
@SuppressWarnings("EnumOrdinal") // Arrays indexed by an enum avoid boxing on every request.
public final class MemoryPool {
    private static final Ceiling[] CEILINGS = Ceiling.values();

    /** Half of this JVM's heap. All members and routers in the JVM share it, because they share the heap. */
    public static final MemoryPool HEAP = new MemoryPool(HeapShare.POOL.bytes(), SharedJvm::hasRouterAndMember);

    /** The bytes granted to one account. Guarded by the pool. */
    static final class Grant {
        private Ceiling ceiling;
        private long arrival;
        private volatile long bytes;

        Grant(Ceiling ceiling) {
            this.ceiling = ceiling;
        }

        long bytes() {
            return bytes;
        }
    }

    /** A place in the queue. */
    static final class Ticket {
        final CompletableFuture<Void> admitted = new CompletableFuture<>();

        /** Counts the older requests that have been admitted to work. */
        volatile long advances;

        private final Grant grant;
        private final Ceiling ceiling;
        private final long bytes;
        private final MemoryUse use;

        private Ticket(Grant grant, Ceiling ceiling, long bytes, MemoryUse use) {
            this.grant = grant;
            this.ceiling = ceiling;
            this.bytes = bytes;
            this.use = use;
        }
    }

    private final long capacity;
    private final BooleanSupplier hasRouterAndMember;
    private final AtomicLongArray byUse = new AtomicLongArray(MemoryUse.values().length);

    /** The bytes under each ceiling, without those of the account that exceeds it. */
    private final long[] byCeiling = new long[CEILINGS.length];

    private final Map<Ceiling, Grant> exceeding = new EnumMap<>(Ceiling.class);
    private final NavigableSet<Ticket> queue =
            new TreeSet<>(Comparator.comparing((Ticket ticket) -> ticket.ceiling, Comparator.reverseOrder())
                    .thenComparingLong(ticket -> ticket.grant.arrival));
    private long arrivals;
    private volatile long total;

    public MemoryPool(long capacity) {
        this(capacity, () -> false);
    }

    MemoryPool(long capacity, BooleanSupplier hasRouterAndMember) {
        this.hasRouterAndMember = hasRouterAndMember;
        this.capacity = capacity;
    }

    public long capacity() {
        return capacity;
    }

    public long limit(Ceiling ceiling) {
        return capacity * ceiling.percent() / 100;
    }

    /** The most that all accounts can hold, including those that exceed their ceilings: 80% of the heap. */
    public long maxBytes() {
        return capacity * 8 / 5;
    }

    /**
     * The total up to which accounts under a ceiling may grow. A router's requests wait for the members beside it, so they
     * leave those 30% of the pool, which holds a write of the largest document in a heap of 512 MB.
     */
    long maxBytes(Ceiling ceiling) {
        return ceiling.isClient() && hasRouterAndMember.getAsBoolean() ? capacity * 13 / 10 : maxBytes();
    }

    /** The most that one request can take when it is parsed, and again for its operators. */
    public long maxQueryBytes() {
        return capacity * 3 / 5;
    }

    /** Whether this many more bytes leave two thirds of the pool free. Memory that only saves time stops there. */
    public boolean hasSpare(long bytes) {
        return total + bytes <= capacity / 3;
    }

    public long reserved(MemoryUse use) {
        return byUse.get(use.ordinal());
    }

    public synchronized long reserved(Ceiling ceiling) {
        Grant over = exceeding.get(ceiling);
        return byCeiling[ceiling.ordinal()] + (over == null ? 0 : over.bytes);
    }

    /** The bytes of the accounts that exceed their ceilings. */
    public synchronized long exceedingBytes() {
        return total - Arrays.stream(byCeiling).sum();
    }

    /** The number of requests that await admission because this use did not fit. */
    public synchronized int waiting(MemoryUse use) {
        return (int) queue.stream().filter(ticket -> ticket.use == use).count();
    }

    synchronized boolean hasWaiters() {
        return !queue.isEmpty();
    }

    /** Whether a message is waiting to be read. */
    synchronized boolean hasUnreadMessages() {
        return !queue.isEmpty() && !queue.last().ceiling.isWork();
    }

    void count(MemoryUse use, long bytes) {
        byUse.addAndGet(use.ordinal(), bytes);
    }

    /** Raises a grant, or moves it to another ceiling. Returns false and changes nothing if that does not fit. */
    synchronized boolean tryGrow(Grant grant, Ceiling ceiling, long bytes, boolean mayExceed) {
        boolean moves = grant.bytes > 0 && ceiling != grant.ceiling;
        boolean granted = tryPlace(grant, ceiling, bytes, mayExceed);
        if (granted && moves) {
            admitWaiters();
        }
        return granted;
    }

    synchronized void shrink(Grant grant, long bytes) {
        if (bytes < grant.bytes) {
            place(grant, grant.ceiling, bytes, bytes > 0 && exceeds(grant));
            admitWaiters();
        }
    }

    /** Grows at once if possible, and otherwise queues. A request keeps its age when it queues again. */
    synchronized Ticket enqueue(Grant grant, Ceiling ceiling, long bytes, MemoryUse use) {
        if (grant.arrival == 0) {
            grant.arrival = ++arrivals;
        }
        Ticket ticket = new Ticket(grant, ceiling, bytes, use);
        if (tryGrow(grant, ceiling, bytes, true)) {
            ticket.admitted.complete(null);
        } else if (ceiling.queues()) {
            queue.add(ticket);
        }
        return ticket;
    }

    synchronized void leave(Ticket ticket) {
        queue.remove(ticket);
    }

    private void admitWaiters() {
        for (Iterator<Ticket> tickets = queue.iterator(); tickets.hasNext(); ) {
            Ticket ticket = tickets.next();
            if (tryPlace(ticket.grant, ticket.ceiling, ticket.bytes, true)) {
                tickets.remove();
                if (ticket.ceiling.isWork()) {
                    noteAdvance(ticket.grant.arrival);
                }
                ticket.admitted.complete(null);
            }
        }
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // Only the holder of the pool's lock writes it.
    private void noteAdvance(long arrival) {
        for (Ticket ticket : queue) {
            if (ticket.grant.arrival > arrival) {
                ticket.advances++;
            }
        }
    }

    private boolean tryPlace(Grant grant, Ceiling ceiling, long bytes, boolean mayExceed) {
        if (ceiling.queues() && total - grant.bytes + bytes > maxBytes(ceiling)) {
            return false;
        }
        boolean fits = fits(grant, ceiling, bytes);
        if (!fits && !(mayExceed && ceiling.queues() && tryVacate(ceiling, grant))) {
            return false;
        }
        place(grant, ceiling, bytes, !fits);
        return true;
    }

    private boolean fits(Grant grant, Ceiling ceiling, long bytes) {
        long free = limit(ceiling) + (ceiling.counts(grant.ceiling) && !exceeds(grant) ? grant.bytes : 0);
        for (Ceiling other : CEILINGS) {
            free -= ceiling.counts(other) ? byCeiling[other.ordinal()] : 0;
        }
        return bytes <= (ceiling.queues() ? free / 2 : free);
    }

    /** Whether no other account needs to exceed a ceiling. */
    private boolean tryVacate(Ceiling ceiling, Grant wanting) {
        Grant holder = exceeding.get(ceiling);
        return holder == null || holder.equals(wanting) || tryPlace(holder, ceiling, holder.bytes, false);
    }

    private boolean exceeds(Grant grant) {
        return grant.equals(exceeding.get(grant.ceiling));
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // Only the holder of the pool's lock writes it.
    private void place(Grant grant, Ceiling ceiling, long bytes, boolean exceeds) {
        if (!exceeding.remove(grant.ceiling, grant)) {
            byCeiling[grant.ceiling.ordinal()] -= grant.bytes;
        }
        if (exceeds) {
            exceeding.put(ceiling, grant);
        } else {
            byCeiling[ceiling.ordinal()] += bytes;
        }
        total += bytes - grant.bytes;
        grant.ceiling = ceiling;
        grant.bytes = bytes;
    }
}
