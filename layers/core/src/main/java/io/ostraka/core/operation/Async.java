package io.ostraka.core.operation;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * Runs one piece of work on a new virtual thread, such as one of several parallel requests. Nothing retries or stops it, so it
 * must end with its operation's deadline or kill signal. Periodic work is a task of {@code core.task}.
 */
@NullMarked
public final class Async {
    private Async() {}

    public static <T> CompletableFuture<T> supply(String name, Supplier<T> work) {
        return CompletableFuture.supplyAsync(work, executor(name));
    }

    public static CompletableFuture<Void> run(String name, Runnable work) {
        return CompletableFuture.runAsync(work, executor(name));
    }

    /** Starts work that no thread waits for. A failure goes to the uncaught exception handler. */
    public static void start(String name, Runnable work) {
        executor(name).execute(work);
    }

    public static Executor executor(String name) {
        return Thread.ofVirtual().name(name)::start;
    }

    /** Returns an executor for work that computes or blocks in native code, and would hold a carrier thread meanwhile. */
    public static Executor platformExecutor(String name) {
        return Thread.ofPlatform().daemon().name(name)::start;
    }
}
