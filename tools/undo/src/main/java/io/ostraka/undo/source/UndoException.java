package io.ostraka.undo.source;

import org.jspecify.annotations.NullMarked;

/** A failure that retrying does not fix. Its message is shown to the operator. */
@NullMarked
public class UndoException extends RuntimeException {
    public UndoException(String message) {
        super(message);
    }

    public UndoException(String message, Throwable cause) {
        super(message, cause);
    }
}
