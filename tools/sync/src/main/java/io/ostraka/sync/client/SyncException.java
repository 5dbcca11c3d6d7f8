package io.ostraka.sync.client;

import org.jspecify.annotations.NullMarked;

/** A failure that retrying does not fix. Its message is shown to the operator. */
@NullMarked
public class SyncException extends RuntimeException {
    public SyncException(String message) {
        super(message);
    }

    public SyncException(String message, Throwable cause) {
        super(message, cause);
    }
}
