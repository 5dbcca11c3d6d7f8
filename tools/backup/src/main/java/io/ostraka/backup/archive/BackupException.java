package io.ostraka.backup.archive;

import org.jspecify.annotations.NullMarked;

/** A failure whose message is meant for the operator. */
@NullMarked
public class BackupException extends RuntimeException {
    public BackupException(String message) {
        super(message);
    }

    public BackupException(String message, Throwable cause) {
        super(message, cause);
    }
}
