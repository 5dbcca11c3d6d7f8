package io.ostraka.core.memory;

import java.util.Collections;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.NullMarked;

/**
 * Counts a resource that the servers of a JVM use unevenly, such as threads. A server may use whatever the others leave of a
 * limit. It may always use an equal share, so that no server can starve another. The total can therefore reach twice the limit
 * until the largest user has shrunk. Thread-safe.
 */
@NullMarked
public final class SharedCounter {
    /** Weak, so that the part of a closed server disappears with it. */
    private final Set<Part> parts = Collections.newSetFromMap(new WeakHashMap<>());

    public synchronized Part newPart() {
        Part part = new Part();
        parts.add(part);
        return part;
    }

    private synchronized long sumExcept(Part excluded) {
        long sum = 0;
        for (Part part : parts) {
            sum += part.equals(excluded) ? 0 : part.get();
        }
        return sum;
    }

    /** What one server uses. */
    public final class Part {
        private final AtomicLong used = new AtomicLong();

        private Part() {}

        public long get() {
            return used.get();
        }

        /** Adds an amount, which can be negative, and returns the new value. */
        public long add(long amount) {
            return used.addAndGet(amount);
        }

        /** Returns what the other servers use together. */
        public long others() {
            return sumExcept(this);
        }

        /** Returns how much of the JVM's limit this server may use now. */
        public long allowance(long limit) {
            return Math.max(limit / SharedJvm.servers(), limit - others());
        }

        /** Whether this server may use {@code amount} in total. Takes no lock within the equal share. */
        public boolean allows(long amount, long limit) {
            return amount <= limit / SharedJvm.servers() || amount <= limit - others();
        }
    }
}
