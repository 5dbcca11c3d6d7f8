package io.ostraka.core.time;

import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** Lets code that has no operation, such as a parser, end a request that was killed or has timed out. */
@NullMarked
public final class Cancellation {
    private static final int FEW_ITEMS = 128;
    private static final ScopedValue<Runnable> CHECK = ScopedValue.newInstance();

    private Cancellation() {}

    /** Runs work on this thread, with a check that throws to end it. */
    public static <T> T checkedBy(Runnable check, Supplier<T> work) {
        return ScopedValue.where(CHECK, check).call(work::get);
    }

    public static void check() {
        if (CHECK.isBound()) {
            CHECK.get().run();
        }
    }

    /** Checks before work on this many items, unless they are few. */
    public static void checkBefore(int items) {
        if (items > FEW_ITEMS) {
            check();
        }
    }
}
