package io.ostraka.core.task;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Closes parts in the reverse order of their opening, like a try-with-resources statement with a varying list. Every step runs,
 * and the first error is thrown afterwards. Not thread-safe.
 */
@NullMarked
public final class Closer implements AutoCloseable {
    private final Deque<Runnable> steps = new ArrayDeque<>();

    /** Runs the steps in the given order, even if some throw. */
    public static void runAll(Runnable... steps) {
        try (Closer closer = new Closer()) {
            closer.steps.addAll(List.of(steps));
        }
    }

    /** Adds a step that runs before those added so far. */
    public void add(Runnable step) {
        steps.push(step);
    }

    /** Discards the steps, because the parts have a new owner. */
    public void keepOpen() {
        steps.clear();
    }

    @Override
    public void close() {
        Runnable step = steps.poll();
        if (step != null) {
            try (Closer _ = this) {
                step.run();
            }
        }
    }
}
