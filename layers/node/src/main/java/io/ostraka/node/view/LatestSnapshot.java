package io.ostraka.node.view;

import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Provides a writer with a snapshot of the latest state. Opening one costs more than reading a document, so it is reused until
 * another write is applied. It can be used again after {@link #close}. Not thread-safe.
 */
@NullMarked
public final class LatestSnapshot implements AutoCloseable {
    private final Snapshots snapshots;
    private @Nullable Snapshot snapshot;

    public LatestSnapshot(Snapshots snapshots) {
        this.snapshots = snapshots;
    }

    /**
     * Returns a snapshot with every acknowledged write, and every write whose locks have been released. It is valid until the next
     * call or {@link #close}, and the caller must not close it.
     */
    public Snapshot get() {
        if (snapshot != null && !snapshots.isPresent(snapshot)) {
            close();
        }
        if (snapshot == null) {
            snapshot = snapshots.open();
        }
        return snapshot;
    }

    @Override
    public void close() {
        if (snapshot != null) {
            snapshot.close();
            snapshot = null;
        }
    }
}
