package io.ostraka.core.thread;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A value of the request that the current thread runs, for code that has no operation at hand. All such values are kept together, so
 * that a thread can set them aside while it runs the request of another server in its process. Other threads do not inherit them.
 */
@NullMarked
public final class RequestLocal<T> {
    private static final int CAPACITY = 8;
    private static final AtomicInteger COUNT = new AtomicInteger();
    private static final ThreadLocal<Values> CURRENT = ThreadLocal.withInitial(Values::new);

    /** The values of one request. */
    public static final class Values {
        private final @Nullable Object[] slots = new Object[CAPACITY];

        private Values() {}

        /** Gives these values back to the thread that {@linkplain #suspend suspended} them. */
        public void resume() {
            CURRENT.set(this);
        }
    }

    private final int slot = COUNT.getAndIncrement();

    /** Creates a variable. Each one must be a constant, because their number is limited. */
    public RequestLocal() {
        if (slot >= CAPACITY) {
            throw new IllegalStateException("A request has room for only " + CAPACITY + " values");
        }
    }

    /** Leaves the current thread without any value. The caller resumes the result in a finally block. */
    public static Values suspend() {
        Values outer = CURRENT.get();
        CURRENT.set(new Values());
        return outer;
    }

    @SuppressWarnings("unchecked") // Only this variable writes its slot.
    public @Nullable T get() {
        return (T) CURRENT.get().slots[slot];
    }

    /** Replaces the value, and returns the previous one. The caller restores that in a finally block. */
    @SuppressWarnings("unchecked") // Only this variable writes its slot.
    public @Nullable T swap(@Nullable T value) {
        @Nullable Object[] slots = CURRENT.get().slots;
        T previous = (T) slots[slot];
        slots[slot] = value;
        return previous;
    }

    /** Runs work with a value. */
    public <R> R with(T value, Supplier<R> work) {
        T previous = swap(value);
        try {
            return work.get();
        } finally {
            var _ = swap(previous);
        }
    }
}
