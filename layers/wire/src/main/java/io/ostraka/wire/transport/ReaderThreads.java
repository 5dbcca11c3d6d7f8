package io.ostraka.wire.transport;

import io.ostraka.core.check.Check;
import io.ostraka.core.memory.SharedCounter;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Threads that read connections. The first ones are platform threads, which the kernel wakes directly when bytes arrive: a
 * virtual thread is woken by a poller by way of the scheduler, and one client's point reads then took 1.7 times as long and twice
 * the processor time (decision 10). There are only so many of them, as each holds a stack; what comes after them reads on virtual
 * threads, of which a hundred thousand do no harm. Safe for many threads.
 */
public final class ReaderThreads {
    /** Room for documents nested as deep as may be, whatever the JVM gives other threads. */
    private static final long STACK_BYTES = 1 << 20;

    /** For all servers of the JVM. The connections among its members grow with the square of their number. */
    private static final int MAX_IN_JVM = 640;

    private static final SharedCounter PLATFORM_THREADS = new SharedCounter();

    private final SharedCounter.Part platform = PLATFORM_THREADS.newPart();
    private final int maxPlatform;

    /** @param platformThreads how many of those that run at a time are platform threads; 0 for none */
    public ReaderThreads(int platformThreads) {
        Check.that(platformThreads >= 0, "a number of threads is not negative");
        maxPlatform = platformThreads;
    }

    /** Starts one that nobody waits for. */
    public void start(String name, Runnable work) {
        start(name, work, ConcurrentHashMap.newKeySet());
    }

    /**
     * Starts one.
     *
     * @param work must not throw
     * @param running the thread is put there before it starts; {@code work} takes it out
     */
    public void start(String name, Runnable work, Set<Thread> running) {
        long count = platform.add(1);
        if (count <= maxPlatform && platform.allows(count, MAX_IN_JVM)) {
            Thread thread = Thread.ofPlatform()
                    .daemon()
                    .name(name)
                    .stackSize(STACK_BYTES)
                    .unstarted(() -> {
                        try {
                            work.run();
                        } finally {
                            platform.add(-1);
                        }
                    });
            running.add(thread);
            try {
                thread.start();
                return;
            } catch (OutOfMemoryError noneLeft) {
                // So the JVM says it when the system gives it no more threads.
                running.remove(thread);
            }
        }
        platform.add(-1);
        Thread thread = Thread.ofVirtual().name(name).unstarted(work);
        running.add(thread);
        thread.start();
    }
}
