package io.ostraka.lab.model;

import org.jspecify.annotations.NullMarked;

/** A problem with the input or environment, reported to the user without a stack trace. */
@NullMarked
public final class LabException extends RuntimeException {
    public LabException(String message) {
        super(message);
    }

    public LabException(String message, Throwable cause) {
        super(message, cause);
    }
}
