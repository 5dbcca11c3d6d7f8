package io.ostraka.node.change;

import java.util.List;

/**
 * What is applied whole or not at all.
 *
 * @param reading the leader's clock, as a cluster time; the proposal's time is at least this
 * @param changes in order
 */
public record Proposal(long reading, List<Change> changes) {
    /** Changes nothing: a leader's first entry. */
    public static Proposal noOp(long reading) {
        return new Proposal(reading, List.of());
    }

    public Proposal {
        changes = List.copyOf(changes);
    }

    /** Whether its whole batch takes effect at one time, as a prepare or commit requires before data format 6. */
    public boolean stampsBatch() {
        for (Change change : changes) {
            if (change instanceof Change.PutStamped put && !put.ownTime()) {
                return true;
            }
        }
        return false;
    }

    /** Returns how many consecutive cluster times the proposal occupies. It takes effect at the last. */
    public int ticks() {
        return !changes.isEmpty() && changes.getLast() instanceof Change.SeparateEntries(var count) ? count : 1;
    }
}
