package io.ostraka.core.task;

import io.ostraka.core.time.Waiting;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;

/**
 * When a task runs its next step: as soon as the event has happened, the timeout has elapsed, or the task is woken.
 *
 * @param periodic whether the timeout may move to the {@linkplain Waiting#untilNextRound next common round}
 */
@NullMarked
public record Trigger(CompletableFuture<?> event, Duration timeout, boolean periodic) {
    private static final CompletableFuture<Void> NO_EVENT = new CompletableFuture<>();
    private static final Duration FOREVER = Duration.ofNanos(Long.MAX_VALUE);

    public static final Trigger NOW = after(Duration.ZERO);
    public static final Trigger WHEN_WOKEN = after(FOREVER);

    /** Ends the task. */
    public static final Trigger DONE = new Trigger(new CompletableFuture<>(), FOREVER, false);

    public Trigger(CompletableFuture<?> event, Duration timeout) {
        this(event, timeout, false);
    }

    public static Trigger after(Duration delay) {
        return new Trigger(NO_EVENT, delay);
    }

    /** Returns the trigger of a step that polls, and needs its interval only roughly. */
    public static Trigger poll(Duration interval) {
        return new Trigger(NO_EVENT, interval, true);
    }

    public static Trigger on(CompletableFuture<?> event) {
        return new Trigger(event, FOREVER);
    }

    @SuppressWarnings("ReferenceEquality") // The constant is a marker.
    boolean isDone() {
        return this == DONE;
    }

    @SuppressWarnings("ReferenceEquality") // The constant is a marker.
    boolean hasEvent() {
        return event != NO_EVENT;
    }
}
