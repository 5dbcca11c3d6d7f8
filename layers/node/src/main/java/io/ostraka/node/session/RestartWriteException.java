package io.ostraka.node.session;

import io.ostraka.node.view.CatalogWatch;
import org.jspecify.annotations.NullMarked;

/** Unwinds a retryable write so that it can wait without its session. See {@link SessionWriter#held}. */
@NullMarked
final class RestartWriteException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final transient CatalogWatch watch;

    RestartWriteException(CatalogWatch watch) {
        super(null, null, false, false);
        this.watch = watch;
    }

    CatalogWatch watch() {
        return watch;
    }
}
