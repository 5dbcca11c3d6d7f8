package io.ostraka.core.memory;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.time.Bell;
import io.ostraka.core.time.Clock;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.SequencedSet;
import org.jspecify.annotations.NullMarked;

/**
 * Limits how many requests work on large decoded values at once. The largest values share one slot, those of a quarter of
 * the size share four, and so on, so a request never waits for a much larger one. A slot expires, because its holder may
 * be waiting for a queued request. Thread-safe.
 */
@NullMarked
public final class DecodeSlots {
    static final long LEASE_NANOS = 10_000_000_000L;

    private static final long POLL_NANOS = 50_000_000;
    private static final long EXEMPT_BYTES = 512 << 10;
    private static final int CLASS_RATIO = 4;

    private static final class SizeClass {
        final SequencedSet<Slot> holders = new LinkedHashSet<>();
        final SequencedSet<Slot> waiters = new LinkedHashSet<>();
        final Bell changed = new Bell();
    }

    private final Map<Long, SizeClass> bySlotCount = new HashMap<>();
    private final long classBytes;
    private final long maxBytes;
    private final MemoryBudget budget;
    private final Clock clock;

    public DecodeSlots(MemoryBudget budget, Clock clock) {
        // A join holds its values about three times in the operators' share.
        classBytes = budget.limit(MemoryBudget.Use.OPERATORS) / 3;
        maxBytes = budget.maxDecodedBytes();
        this.budget = budget;
        this.clock = clock;
    }

    /** Whether a value of this decoded size needs a slot. Throws ExceededMemoryLimit if it could never fit. */
    boolean isNeededFor(long bytes) {
        if (bytes > maxBytes) {
            throw ErrorCode.EXCEEDED_MEMORY_LIMIT.because(
                    "Decoding a value needs about %d bytes, but the limit is %d. Give the server a larger heap.",
                    bytes, maxBytes);
        }
        return bytes > EXEMPT_BYTES;
    }

    /** Waits in arrival order, for at most one lease per earlier request. The interruption throws to end the wait. */
    Slot acquire(long bytes, Runnable interruption) {
        Slot slot = new Slot(slotCount(bytes));
        boolean granted = false;
        try {
            while (!slot.sizeClass.changed.await(slot::tryTake, clock, POLL_NANOS)) {
                interruption.run();
            }
            granted = true;
            slot.sizeClass.changed.ring();
            return slot;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw RequestMemory.exhausted("decode a value", bytes);
        } finally {
            if (!granted) {
                slot.release();
            }
        }
    }

    private long slotCount(long bytes) {
        long count = 1;
        while (count * CLASS_RATIO * bytes <= classBytes) {
            count *= CLASS_RATIO;
        }
        return count;
    }

    private synchronized SizeClass sizeClass(long count) {
        return bySlotCount.computeIfAbsent(count, _ -> new SizeClass());
    }

    /** One request's right to decode values up to a size. */
    final class Slot {
        private final long count;
        private final SizeClass sizeClass;
        private volatile long grantedNanos;

        private Slot(long count) {
            this.count = count;
            sizeClass = sizeClass(count);
        }

        boolean covers(long bytes) {
            return slotCount(bytes) >= count && !isExpired();
        }

        /** Whether a join of this size fits beside the running operators, including this slot's holder. */
        boolean leavesRoomFor(long bytes) {
            return budget.reserved(MemoryBudget.Use.OPERATORS) + bytes <= classBytes;
        }

        private boolean isExpired() {
            return clock.nanos() - grantedNanos >= LEASE_NANOS;
        }

        private boolean tryTake() {
            synchronized (DecodeSlots.this) {
                sizeClass.waiters.add(this);
                if (!equals(sizeClass.waiters.getFirst())) {
                    return false;
                }
                sizeClass.holders.removeIf(Slot::isExpired);
                if (sizeClass.holders.size() >= count) {
                    return false;
                }
                grantedNanos = clock.nanos();
                sizeClass.waiters.remove(this);
                sizeClass.holders.add(this);
                return true;
            }
        }

        void release() {
            synchronized (DecodeSlots.this) {
                sizeClass.waiters.remove(this);
                sizeClass.holders.remove(this);
            }
            sizeClass.changed.ring();
        }
    }
}
