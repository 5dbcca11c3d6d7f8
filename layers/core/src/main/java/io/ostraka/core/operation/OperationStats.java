package io.ostraka.core.operation;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.log.Advisory;
import io.ostraka.core.time.Clock;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.LongAdder;

/** An operation's execution statistics and progress, for the profiler and {@code currentOp}. Thread-safe. */
public final class OperationStats {
    /** The statistics of one query plan. */
    public interface Part {
        /** The plan summary, such as {@code IXSCAN { a: 1 }}. */
        String plan();

        boolean sorts();

        long keys();

        long documents();

        /** Whether the plan has finished. */
        boolean isOver();
    }

    /** The progress of a long task, such as an index build, in documents. */
    public record Work(String what, long done, long total) {}

    /** The cursor that a {@code getMore} continues, and the request that opened it. */
    public record Cursor(long id, RawDocument originatingCommand, boolean noTimeout) {}

    private final List<Part> running = new ArrayList<>();
    private Optional<Part> first = Optional.empty();
    private boolean sorts;
    private final Waits waits;
    private volatile List<LongAdder> durationTotals = List.of();
    private volatile long idleNanos;
    private long keys;
    private long documents;
    private Optional<Work> work = Optional.empty();
    private volatile Optional<Cursor> cursor = Optional.empty();
    private volatile boolean inPlaceOfShards;

    private volatile Optional<RawDocument> statement = Optional.empty();
    private volatile Optional<RequestShape> shape = Optional.empty();
    private volatile Optional<Tenant> tenant = Optional.empty();

    OperationStats(Clock clock) {
        waits = new Waits(clock);
    }

    /** Records the statement of an update or delete that is about to run. */
    public void setStatement(RawDocument running) {
        statement = Optional.of(running);
    }

    public Optional<RawDocument> statement() {
        return statement;
    }

    public void setShape(RequestShape request) {
        shape = Optional.of(request);
    }

    /** Returns the shape of a query or document write, or of the one that opened a {@code getMore}'s cursor. */
    public Optional<RequestShape> shape() {
        return shape;
    }

    public void setTenant(Tenant named) {
        tenant = Optional.of(named);
    }

    /** Returns the tenant that the client's request names. A {@code getMore} has that of its cursor. */
    public Optional<Tenant> tenant() {
        return tenant;
    }

    /** Returns the {@code queryShapeHash} to report. */
    public Optional<String> shapeHash() {
        try {
            return shape.isPresent() ? shape.get().reportedHash() : Optional.empty();
        } catch (RuntimeException | StackOverflowError | OutOfMemoryError failure) {
            Advisory.STATISTICS.report(failure);
            return Optional.empty();
        }
    }

    /** Returns the hash of the shape of a request that query settings do not apply to, such as a write. */
    public Optional<String> writeShapeHash() {
        RequestShape request = shape.orElse(null);
        return request == null || request.hasSettings()
                ? Optional.empty()
                : Advisory.STATISTICS.get(() -> Optional.of(request.hash()), Optional.empty());
    }

    public void continues(Cursor continued) {
        cursor = Optional.of(continued);
    }

    public Optional<Cursor> cursor() {
        return cursor;
    }

    /** Records that a router runs stages that MongoDB runs on shards. */
    public void markInPlaceOfShards() {
        inPlaceOfShards = true;
    }

    public boolean isInPlaceOfShards() {
        return inPlaceOfShards;
    }

    /** Reports progress. */
    public synchronized void works(Work now) {
        work = Optional.of(now);
    }

    /** Returns the last reported progress. */
    public synchronized Optional<Work> work() {
        return work;
    }

    /** Adds a plan. Finished plans are reduced to their totals. */
    public synchronized void add(Part part) {
        for (Iterator<Part> parts = running.iterator(); parts.hasNext(); ) {
            Part each = parts.next();
            if (each.isOver()) {
                keys += each.keys();
                documents += each.documents();
                parts.remove();
            }
        }
        running.add(part);
        if (first.isEmpty()) {
            first = Optional.of(part);
        }
        sorts |= part.sorts();
    }

    /** Whether any plan has run. */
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

    public synchronized long keys() {
        long total = keys;
        for (Part part : running) {
            total += part.keys();
        }
        return total;
    }

    public synchronized long documents() {
        long total = documents;
        for (Part part : running) {
            total += part.documents();
        }
        return total;
    }

    Waits waits() {
        return waits;
    }

    synchronized void addIdleNanos(long nanos) {
        idleNanos += nanos;
    }

    /** Returns the time spent in {@link Operation#awaitData}. */
    public long idleNanos() {
        return idleNanos;
    }

    /** Requests that an equal share of this operation's duration be added to a total when it ends. */
    public synchronized void chargeDurationTo(LongAdder totalNanos) {
        if (durationTotals.isEmpty()) {
            durationTotals = new ArrayList<>(1);
        }
        durationTotals.add(totalNanos);
    }

    /** Returns the totals of {@link #chargeDurationTo}, to which the later batches of a cursor also belong. */
    public synchronized List<LongAdder> durationTotals() {
        return durationTotals.isEmpty()
                ? List.of()
                : durationTotals.stream().distinct().toList();
    }

    public void finished(long nanos) {
        if (!durationTotals.isEmpty()) {
            synchronized (this) {
                durationTotals.forEach(total -> total.add(nanos / durationTotals.size()));
            }
        }
    }
}
