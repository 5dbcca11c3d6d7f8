package io.ostraka.node.write;

import io.ostraka.core.operation.Effects;
import org.jspecify.annotations.NullMarked;

/** What a writer does once it has seen the outcome of its changes. Nothing runs if it stops waiting first. */
@NullMarked
public final class Completion {
    private final Effects effects = new Effects();
    private Runnable onApplied = () -> {};
    private Runnable onRefused = () -> {};

    /** The audited changes that no operation has reported yet. */
    public Effects effects() {
        return effects;
    }

    public void onApplied(Runnable action) {
        onApplied = action;
    }

    /** Sets the action for changes that never reached the log. */
    public void onRefused(Runnable action) {
        onRefused = action;
    }

    void applied() {
        onApplied.run();
    }

    void refused() {
        onRefused.run();
    }
}
