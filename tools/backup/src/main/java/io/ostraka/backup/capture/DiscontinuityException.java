package io.ostraka.backup.capture;

import io.ostraka.backup.archive.BackupException;
import org.jspecify.annotations.NullMarked;

/** A backup's redo log cannot be continued. Archiving must restart from new checkpoints. */
@NullMarked
final class DiscontinuityException extends BackupException {
    DiscontinuityException(String message) {
        super(message);
    }

    DiscontinuityException(String message, Throwable cause) {
        super(message, cause);
    }
}
