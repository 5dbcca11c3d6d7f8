package io.ostraka.wire.command;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/** What an operation has looked at, for the profiler, and how far it is, for {@code currentOp}. Safe for many threads. */
public final class Examined {
    /** A plan that runs or ran for the operation, and what it has done for it so far. */
    public interface Part {
        /** As {@code IXSCAN { a: 1 }}. */
        String plan();

        boolean sorts();

        long keys();

        long documents();

        /** Whether it will do no more. */
        boolean isOver();
    }

    /**
     * Long work with a known end.
     *
     * @param what as {@code Index Build: scanning collection}
     * @param done of {@code total}, in documents
     */
    public record Work(String what, long done, long total) {}

    private final List<Part> running = new ArrayList<>();
    private Optional<Part> first = Optional.empty();
    private boolean sorts;
    private final AtomicInteger lockWaits = new AtomicInteger();
    private long keys;
    private long documents;
    private Optional<Work> work = Optional.empty();

    /** Says how far the operation is. */
    public synchronized void works(Work now) {
        work = Optional.of(now);
    }

    /** How far it is, if it is the kind of work that knows. */
    public synchronized Optional<Work> work() {
        return work;
    }

    /** Adds a plan. Of those that are over only the sums are kept. */
    public synchronized void add(Part part) {
        running.removeIf(each -> {
            if (each.isOver()) {
                keys += each.keys();
                documents += each.documents();
            }
            return each.isOver();
        });
        running.add(part);
        if (first.isEmpty()) {
            first = Optional.of(part);
        }
        sorts |= part.sorts();
    }

    /** Whether there was a plan at all. */
    public synchronized boolean isAny() {
        return first.isPresent();
    }

    /** The plan that began first. */
    public synchronized String plan() {
        return first.map(Part::plan).orElse("");
    }

    public synchronized boolean sorts() {
        return sorts;
    }

    /** Index entries looked at. */
    public synchronized long keys() {
        return keys + running.stream().mapToLong(Part::keys).sum();
    }

    /** Documents looked at. */
    public synchronized long documents() {
        return documents + running.stream().mapToLong(Part::documents).sum();
    }

    /** Runs a wait for a lock; {@code currentOp} reports {@code waitingForLock} meanwhile. */
    public <T> T waitForLock(Supplier<T> wait) {
        lockWaits.incrementAndGet();
        try {
            return wait.get();
        } finally {
            lockWaits.decrementAndGet();
        }
    }

    public boolean isWaitingForLock() {
        return lockWaits.get() > 0;
    }
}
