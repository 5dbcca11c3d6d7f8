package io.ostraka.acceptance.hosts;

import io.ostraka.core.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.locks.ReentrantReadWriteLock;

/** Inserts through the router of each running host, and records what was acknowledged. Thread-safe. */
final class HostWriters implements AutoCloseable {
    private static final Duration INTERVAL = Duration.ofMillis(400);

    private final Operator operator;
    private final Set<String> promised = ConcurrentHashMap.newKeySet();
    private final Set<String> doubtful = ConcurrentHashMap.newKeySet();
    private final Set<Integer> suspects = ConcurrentHashMap.newKeySet();
    private final AtomicIntegerArray attempts = new AtomicIntegerArray(Operator.HOSTS);
    private final ReentrantReadWriteLock pause = new ReentrantReadWriteLock(true);
    private final List<Thread> threads = new ArrayList<>();
    private volatile int excluded = -1;
    private volatile boolean closed;

    HostWriters(Operator operator) {
        this.operator = operator;
        for (int host = 0; host < Operator.HOSTS; host++) {
            int number = host;
            threads.add(Thread.ofPlatform().daemon().start(() -> write(number)));
        }
    }

    private void write(int host) {
        while (!closed) {
            pause.readLock().lock();
            try {
                if (host != excluded && operator.running().contains(host)) {
                    boolean suspect = suspects.contains(host);
                    Optional<String> value = operator.tryInsert(host);
                    value.ifPresent((suspect || suspects.contains(host) ? doubtful : promised)::add);
                    attempts.incrementAndGet(host);
                }
            } finally {
                pause.readLock().unlock();
            }
            Clock.SYSTEM.pause(INTERVAL.toNanos());
        }
    }

    /** Runs something while no write is under way. */
    void paused(Runnable action) {
        pause.writeLock().lock();
        try {
            action.run();
        } finally {
            pause.writeLock().unlock();
        }
    }

    /** Marks routers whose acknowledgements may come from an outdated member, until {@link #resolve}. */
    void suspect(Collection<Integer> hosts) {
        suspects.addAll(hosts);
    }

    /** Leaves out a host that belongs to another cluster, or none with -1. */
    void exclude(int host) {
        excluded = host;
    }

    /** Waits until some more inserts through a host have succeeded or failed. */
    void awaitAttempts(int host, int count) {
        int target = attempts.get(host) + count;
        operator.await("attempts through host " + host, () -> attempts.get(host) >= target);
    }

    Set<String> promised() {
        return new TreeSet<>(promised);
    }

    Set<String> doubtful() {
        return new TreeSet<>(doubtful);
    }

    /** Takes back the promise for all writes so far. */
    void doubtAll() {
        doubtful.addAll(promised);
        promised.clear();
    }

    /** Makes what the cluster returns the writes that it must keep from now on. */
    void resolve(Set<String> returned) {
        promised.clear();
        promised.addAll(returned);
        doubtful.clear();
        suspects.clear();
    }

    @Override
    public void close() {
        closed = true;
        operator.await("the writers to end", () -> threads.stream().noneMatch(Thread::isAlive));
    }
}
