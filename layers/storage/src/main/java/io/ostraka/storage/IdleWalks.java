package io.ostraka.storage;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Walks nobody uses at the moment, kept for the next look at the same rows: to make one costs more than the look itself. Each
 * holds the memtables and files of its last moment, so all go whenever a part of a memtable has been written, and some seconds after
 * the first was kept. Safe for many threads.
 */
final class IdleWalks {
    private static final int MOST = Math.max(64, 8 * Runtime.getRuntime().availableProcessors());
    /** Of a memtable: what idle walks hold is then the present memtable and at most the one before. */
    private static final int PARTS = 4;

    private static final Executor LATER = CompletableFuture.delayedExecutor(10, TimeUnit.SECONDS);

    /** Rows whose keys begin with a number. */
    record Place(Family family, int number) {}

    private final Map<Place, ConcurrentLinkedDeque<Walk>> idle = new ConcurrentHashMap<>();
    private final AtomicInteger count = new AtomicInteger();
    private final AtomicLong written = new AtomicLong();
    private final AtomicBoolean isEndSet = new AtomicBoolean();
    private final long bytes;
    private final Runnable end;

    /** @param end calls {@link #closeAll} while the database is open, or after it was closed */
    IdleWalks(long memtableBytes, Runnable end) {
        bytes = memtableBytes / PARTS;
        this.end = end;
    }

    /** One to use, or null. */
    Walk take(Place place) {
        ConcurrentLinkedDeque<Walk> there = idle.get(place);
        Walk walk = there == null ? null : there.pollFirst();
        if (walk != null) {
            count.decrementAndGet();
        }
        return walk;
    }

    /** Keeps one, or closes it. */
    void give(Place place, Walk walk) {
        if (count.incrementAndGet() > MOST) {
            count.decrementAndGet();
            walk.close();
        } else {
            boolean unused = idle.compute(place, (_, there) -> {
                        ConcurrentLinkedDeque<Walk> with = there == null ? new ConcurrentLinkedDeque<>() : there;
                        with.addFirst(walk);
                        return with;
                    })
                    .isEmpty();
            if (isEndSet.compareAndSet(false, true)) {
                LATER.execute(() -> {
                    isEndSet.set(false);
                    end.run();
                });
            }
        }
    }

    void wrote(long more) {
        if (written.addAndGet(more) >= bytes) {
            written.set(0);
            closeAll();
        }
    }

    /** Closes those that are idle now. */
    void closeAll() {
        for (Place place : idle.keySet()) {
            for (Walk walk = take(place); walk != null; walk = take(place)) {
                walk.close();
            }
            // One that was given back meanwhile goes the next time, or with the engine.
            idle.computeIfPresent(place, (_, there) -> there.isEmpty() ? null : there);
        }
    }
}
