package io.ostraka.node.session;

import io.ostraka.node.view.CatalogWatch;

/** Takes a retryable write back to where it took its session, for it to wait without one. See {@link SessionWriter#held}. */
final class RestartWriteException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final transient CatalogWatch watch;

    /** @param watch what it waits for */
    RestartWriteException(CatalogWatch watch) {
        super(null, null, false, false);
        this.watch = watch;
    }

    CatalogWatch watch() {
        return watch;
    }
}
