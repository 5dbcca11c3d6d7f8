package io.ostraka.node.expiry;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** Whether and how often documents expire; may change while the server runs. Safe for many threads. */
public final class TtlSchedule {
    /** Between two looks at all indexes; MongoDB's own. */
    public static final Duration PAUSE = Duration.ofSeconds(60);

    private boolean on = true;
    private Duration pause;
    private CompletableFuture<Void> change = new CompletableFuture<>();

    /** @param pause between two looks, until somebody says otherwise */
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

    /** From now on, also for who waits already. */
    public void every(Duration wanted) {
        CompletableFuture<Void> told;
        synchronized (this) {
            pause = wanted;
            told = change;
            change = new CompletableFuture<>();
        }
        told.complete(null);
    }

    /** Completed when the pause changes. */
    synchronized CompletableFuture<Void> change() {
        return change.copy();
    }
}
