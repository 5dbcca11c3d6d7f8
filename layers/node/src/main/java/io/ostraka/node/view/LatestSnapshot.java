package io.ostraka.node.view;

import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Provides a writer with a snapshot of the latest state. Opening one costs more than reading a document, so it is reused until
 * another write is applied. It can be used again after {@link #close}. Not thread-safe.
 */
@NullMarked
public final class LatestSnapshot implements AutoCloseable {
    private final Views views;
    private @Nullable View view;

    public LatestSnapshot(Views views) {
        this.views = views;
    }

    /**
     * Returns a snapshot with every acknowledged write, and every write whose locks have been released. It is valid until the next
     * call or {@link #close}, and the caller must not close it.
     */
    public View get() {
        if (view != null && !views.isPresent(view)) {
            close();
        }
        if (view == null) {
            view = views.open();
        }
        return view;
    }

    @Override
    public void close() {
        if (view != null) {
            view.close();
            view = null;
        }
    }
}
