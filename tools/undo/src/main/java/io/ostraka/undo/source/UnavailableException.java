package io.ostraka.undo.source;

import org.jspecify.annotations.NullMarked;

/** A source cannot provide the state of a time. Another source may. */
@NullMarked
public final class UnavailableException extends UndoException {
    UnavailableException(String message) {
        super(message);
    }

    UnavailableException(String message, Throwable cause) {
        super(message, cause);
    }
}
