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
    public static final Duration PAUSE = Duration.ofSeconds(60);

    private long passes;
    private long deletedDocuments;
    private boolean on = true;
    private Duration pause;
    private CompletableFuture<Void> change = new CompletableFuture<>();

    public TtlSchedule(Duration pause) {
        this.pause = pause;
    }

    public synchronized boolean isOn() {
        return on;
    }

    public synchronized Duration pause() {
        return pause;
    }

    public void turn(boolean wanted) {
        synchronized (this) {
            on = wanted;
        }
    }

    /** Changes the interval, including the current wait. */
    public void every(Duration wanted) {
        CompletableFuture<Void> told;
        synchronized (this) {
            pause = wanted;
            told = change;
            change = new CompletableFuture<>();
        }
        told.complete(null);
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

    /** Completed when the pause changes. */
    synchronized CompletableFuture<Void> change() {
        return change;
    }
}
