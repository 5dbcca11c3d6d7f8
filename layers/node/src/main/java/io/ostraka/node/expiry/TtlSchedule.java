package io.ostraka.node.expiry;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.jspecify.annotations.NullMarked;

/** The runtime settings and counters of the TTL monitor. Thread-safe. */
@NullMarked
public final class TtlSchedule {
    /** MongoDB's default interval between passes. */
    public static final Duration DEFAULT_INTERVAL = Duration.ofSeconds(60);

    private long passes;
    private long deletedDocuments;
    private boolean on = true;
    private Duration interval;
    private CompletableFuture<Void> intervalChanged = new CompletableFuture<>();

    public TtlSchedule(Duration interval) {
        this.interval = interval;
    }

    public synchronized boolean isEnabled() {
        return on;
    }

    public synchronized Duration interval() {
        return interval;
    }

    public void setEnabled(boolean wanted) {
        synchronized (this) {
            on = wanted;
        }
    }

    /** Changes the interval, including the current wait. */
    public void setInterval(Duration wanted) {
        CompletableFuture<Void> previous;
        synchronized (this) {
            interval = wanted;
            previous = intervalChanged;
            intervalChanged = new CompletableFuture<>();
        }
        previous.complete(null);
    }

    synchronized void countPass() {
        passes++;
    }

    synchronized void countDeleted(long deleted) {
        deletedDocuments += deleted;
    }

    /** Returns {@code serverStatus.metrics.ttl}. */
    public synchronized BsonDocument metrics() {
        return new BsonDocument("deletedDocuments", new BsonInt64(deletedDocuments))
                .append("passes", new BsonInt64(passes));
    }

    /** Completed when the interval changes. */
    synchronized CompletableFuture<Void> intervalChanged() {
        return intervalChanged;
    }
}
