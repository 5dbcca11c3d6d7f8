package io.ostraka.core.task;

import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The member for which a thread works. A thread inherits it from the one that creates it. It holds no reference to the member,
 * because the threads of a shared pool can outlive that. Thread-safe.
 */
@NullMarked
public final class ThreadOwner {
    private static final InheritableThreadLocal<@Nullable ThreadOwner> CURRENT = new InheritableThreadLocal<>();

    private final String name;
    private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();

    public ThreadOwner(String name) {
        this.name = name;
    }

    public static Optional<ThreadOwner> current() {
        return Optional.ofNullable(CURRENT.get());
    }

    /** Runs work for an owner, or for none. The threads that it creates keep that owner. */
    public static <T> T call(@Nullable ThreadOwner owner, Supplier<T> work) {
        ThreadOwner previous = swap(owner);
        try {
            return work.get();
        } finally {
            CURRENT.set(previous);
        }
    }

    /** Sets the current thread's owner, and returns the previous one. The caller restores that in a finally block. */
    public static @Nullable ThreadOwner swap(@Nullable ThreadOwner owner) {
        ThreadOwner previous = CURRENT.get();
        CURRENT.set(owner);
        return previous;
    }

    /** Runs work without a result, like {@link #call}. */
    public static void run(@Nullable ThreadOwner owner, Runnable work) {
        var _ = call(owner, () -> {
            work.run();
            return true;
        });
    }

    /**
     * Reports an uncaught error to the owner of the current thread, which then stops. Returns false if there is none, or if the
     * error affects the whole JVM. Allocates nothing in that case.
     */
    public static boolean contain(Throwable error) {
        if (error instanceof OutOfMemoryError || error instanceof LinkageError) {
            return false;
        }
        ThreadOwner owner = CURRENT.get();
        if (owner != null) {
            owner.failure.compareAndSet(null, error);
        }
        return owner != null;
    }

    public String name() {
        return name;
    }

    /** Returns the first error that {@link #contain} has reported. */
    public Optional<Throwable> failure() {
        return Optional.ofNullable(failure.get());
    }
}
