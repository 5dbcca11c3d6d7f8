package io.ostraka.sync.state;

import org.jspecify.annotations.NullMarked;

/** The stage of a sync. Only {@code BLOCKING} can go back. */
@NullMarked
public enum Phase {
    /** The source accepts writes. */
    FOLLOWING,
    /** A cutover may have blocked the source. */
    BLOCKING,
    /** The cutover is decided, and both sides are blocked. */
    COMMITTED,
    /** The target is ready, and may already accept writes. */
    OPENING,
    DONE;

    public boolean isDecided() {
        return compareTo(COMMITTED) >= 0;
    }
}
