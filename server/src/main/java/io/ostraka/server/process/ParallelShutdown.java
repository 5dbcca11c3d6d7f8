package io.ostraka.server.process;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/** Stops members in parallel. The wait is bounded, because an {@link OutOfMemoryError} can leave a member's locks held. */
@NullMarked
final class ParallelShutdown {
    private ParallelShutdown() {}

    /** Returns the members that are still stopping once none has stopped for {@code timeout}. Waits even if interrupted. */
    static <T> List<T> run(List<T> members, Consumer<T> stop, Duration timeout) {
        List<T> running = new CopyOnWriteArrayList<>(members);
        Semaphore stopped = new Semaphore(0);
        Thread.Builder threads = Thread.ofPlatform().daemon().name("ostraka-stop-", 0);
        for (T member : List.copyOf(running)) {
            threads.start(() -> {
                try {
                    stop.accept(member);
                } finally {
                    running.remove(member);
                    stopped.release();
                }
            });
        }
        boolean interrupted = false;
        boolean progressing = true;
        while (progressing && !running.isEmpty()) {
            try {
                progressing = stopped.tryAcquire(timeout.toNanos(), TimeUnit.NANOSECONDS);
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
        return List.copyOf(running);
    }
}
