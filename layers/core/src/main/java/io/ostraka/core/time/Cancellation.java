package io.ostraka.core.time;

import io.ostraka.core.thread.RequestLocal;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Lets code that has no operation, such as a parser, end a request that was killed or has timed out. */
@NullMarked
public final class Cancellation {
    private static final int FEW_ITEMS = 128;
    private static final RequestLocal<Runnable> CHECK = new RequestLocal<>();

    private Cancellation() {}

    /** Runs work on this thread, with a check that throws to end it. */
    public static <T> T checkedBy(Runnable check, Supplier<T> work) {
        return CHECK.with(check, work);
    }

    /** Sets this thread's check, and returns the previous one. The caller restores that in a finally block. */
    public static @Nullable Runnable swap(@Nullable Runnable check) {
        return CHECK.swap(check);
    }

    public static void check() {
        Runnable check = CHECK.get();
        if (check != null) {
            check.run();
        }
    }

    /** Checks before work on this many items, unless they are few. */
    public static void checkBefore(int items) {
        if (items > FEW_ITEMS) {
            check();
        }
    }
}
