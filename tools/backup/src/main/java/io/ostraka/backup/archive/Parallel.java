package io.ostraka.backup.archive;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Collection;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.jspecify.annotations.NullMarked;

/** Runs I/O tasks on a few threads. */
@NullMarked
public final class Parallel {
    private static final int THREADS = 8;

    /** A task for one item. */
    public interface Task<T> {
        void run(T item) throws IOException;
    }

    private Parallel() {}

    /** Starts no task after a failure, and throws that failure when the running ones have ended. */
    public static <T> void forEach(Collection<T> items, Task<T> task) {
        forEach(items, THREADS, task);
    }

    public static <T> void forEach(Collection<T> items, int concurrency, Task<T> task) {
        Queue<Throwable> failures = new ConcurrentLinkedQueue<>();
        try (ExecutorService threads = Executors.newFixedThreadPool(concurrency)) {
            for (T item : items) {
                threads.execute(() -> {
                    try {
                        if (failures.isEmpty()) {
                            task.run(item);
                        }
                    } catch (IOException | RuntimeException | Error e) {
                        failures.add(e);
                    }
                });
            }
        }
        Throwable failure = failures.peek();
        if (failure != null) {
            throw unchecked(failure);
        }
    }

    public static RuntimeException unchecked(Throwable failure) {
        return switch (failure) {
            case RuntimeException e -> e;
            case IOException e -> new UncheckedIOException(e);
            default -> new IllegalStateException(failure);
        };
    }
}
