package io.ostraka.acceptance.simulation;

import io.ostraka.core.time.Clock;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Random;
import java.util.WeakHashMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Runs the threads of a simulated world one at a time, in an order that a seed draws, and moves their clock on when all of them
 * wait. What is started by a virtual thread of this world belongs to it too, as virtual threads take over the scheduler of the one
 * that makes them; so the programs run as they are.
 */
final class Scheduler implements Executor, Clock {
    /** 2026-01-01T00:00Z. */
    private static final long BEGIN_MILLIS = 1_767_225_600_000L;

    /** A step takes so long: a loop that waits for a time comes to it. */
    private static final long STEP_NANOS = 1_000;

    /** By the JVM's clock: more than any pause of a busy machine. */
    private static final long OUTSIDE_NANOS = 10_000_000_000L;

    private static final int SHUTDOWN_STEPS = 100_000;

    private static final class Timer implements Comparable<Timer> {
        private final long at;
        private final long number;
        private final CompletableFuture<Void> over = new CompletableFuture<>();
        private boolean cancelled;

        Timer(long at, long number) {
            this.at = at;
            this.number = number;
        }

        @Override
        public int compareTo(Timer other) {
            return at != other.at ? Long.compare(at, other.at) : Long.compare(number, other.number);
        }
    }

    private final Random random;
    private final List<Runnable> ready = new ArrayList<>();

    /** Numbers the threads as they start. The JDK wakes a set of threads in an order that depends on earlier runs. */
    private final Map<Runnable, Long> startOrder = new WeakHashMap<>();

    private long started;

    /** Only the scheduler's thread uses it. With a lock, that thread could wait behind a virtual thread that it must run. */
    private final PriorityQueue<Timer> timers = new PriorityQueue<>();

    private final Queue<Timer> newTimers = new ConcurrentLinkedQueue<>();

    /** Read and written by one thread at a time; which, changes. */
    private final AtomicLong nanos = new AtomicLong(1);

    private final AtomicReference<RuntimeException> failure = new AtomicReference<>();

    private final AtomicLong numbers = new AtomicLong();
    private long steps;

    /** Made by the thread that runs it. */
    Scheduler(long seed) {
        random = new Random(seed);
    }

    /** Runs a thread of the world, and all others, until it has ended. */
    void run(Runnable main) {
        CompletableFuture<Void> ended = new CompletableFuture<>();
        start("main", () -> {
            try {
                main.run();
                ended.complete(null);
            } catch (Throwable failed) {
                ended.completeExceptionally(failed);
            }
        });
        while (!ended.isDone()) {
            step();
        }
        // The JDK keeps an unfinished virtual thread alive, and with it the whole world.
        for (int i = 0; i < SHUTDOWN_STEPS && hasReadyThreads(); i++) {
            step();
        }
        if (failure.get() != null) {
            AssertionError failed = new AssertionError("A simulated server failed: " + failure.get(), failure.get());
            if (ended.isCompletedExceptionally()) {
                failed.addSuppressed(ended.exceptionNow());
            }
            throw failed;
        }
        if (ended.isCompletedExceptionally() && ended.exceptionNow() instanceof AssertionError failed) {
            throw failed;
        }
        ended.join();
    }

    /** Makes the run fail with this cause when its main thread ends. The first cause counts. */
    void fail(RuntimeException cause) {
        failure.compareAndSet(null, cause);
    }

    /** Starts a thread of the world from outside. */
    private void start(String name, Runnable work) {
        try {
            // The JDK has no public way yet to say who runs a virtual thread.
            Method make = Class.forName("java.lang.ThreadBuilders")
                    .getDeclaredMethod("newVirtualThread", Executor.class, String.class, int.class, Runnable.class);
            make.setAccessible(true);
            ((Thread) make.invoke(null, this, name, 0, work)).start();
        } catch (ClassNotFoundException
                | NoSuchMethodException
                | IllegalAccessException
                | InvocationTargetException e) {
            throw new LinkageError("this JDK makes virtual threads in another way", e);
        }
    }

    private void step() {
        Runnable next = null;
        synchronized (ready) {
            if (!ready.isEmpty()) {
                ready.sort(Comparator.comparing(startOrder::get));
                next = ready.remove(random.nextInt(ready.size()));
            }
        }
        if (next != null) {
            steps++;
            long unused = nanos.addAndGet(STEP_NANOS);
            next.run();
            return;
        }
        for (Timer added = newTimers.poll(); added != null; added = newTimers.poll()) {
            timers.add(added);
        }
        Timer timer = timers.poll();
        if (timer == null) {
            awaitOutside();
        } else if (!timer.cancelled) {
            nanos.set(Math.max(nanos.get(), timer.at));
            timer.over.complete(null);
        }
    }

    /** A thread that waited for a monitor, which another world's had, is made ready by one of the JVM's own. */
    private void awaitOutside() {
        long until = System.nanoTime() + OUTSIDE_NANOS;
        synchronized (ready) {
            while (ready.isEmpty()) {
                long left = (until - System.nanoTime()) / 1_000_000;
                if (left <= 0) {
                    throw new AssertionError("everybody waits, and for nothing that will come");
                }
                try {
                    ready.wait(left);
                } catch (InterruptedException e) {
                    throw new AssertionError("interrupted", e);
                }
            }
        }
    }

    @Override
    public void execute(Runnable continuation) {
        synchronized (ready) {
            startOrder.putIfAbsent(continuation, started++);
            ready.add(continuation);
            ready.notifyAll();
        }
    }

    @Override
    public long wallMillis() {
        return BEGIN_MILLIS + nanos.get() / 1_000_000;
    }

    @Override
    public long nanos() {
        return nanos.get();
    }

    @Override
    public boolean await(CompletableFuture<?> future, long nanosAtMost) throws InterruptedException {
        if (future.isDone()) {
            return true;
        }
        long at = nanos.get() + nanosAtMost;
        if (at < 0) {
            finish(future);
            return true;
        }
        Timer timer = new Timer(at, numbers.getAndIncrement());
        newTimers.add(timer);
        finish(CompletableFuture.anyOf(future, timer.over));
        timer.cancelled = true;
        return future.isDone();
    }

    private static void finish(CompletableFuture<?> future) throws InterruptedException {
        try {
            Object unused = future.get();
        } catch (ExecutionException | java.util.concurrent.CancellationException done) {
            // Done is done.
        }
    }

    /** Lets time pass. */
    @Override
    public void pause(long nanosToPass) {
        try {
            boolean unused = await(new CompletableFuture<>(), nanosToPass);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Moves the clock forward at once. Each overdue timer then fires once. */
    void jump(Duration time) {
        nanos.addAndGet(time.toNanos());
    }

    /** How often a thread was given its turn. */
    long steps() {
        return steps;
    }

    private boolean hasReadyThreads() {
        synchronized (ready) {
            return !ready.isEmpty();
        }
    }
}
