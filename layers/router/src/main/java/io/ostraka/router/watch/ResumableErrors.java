package io.ostraka.router.watch;

import io.ostraka.command.dispatch.RetryLabels;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** The errors after which a stream can resume. */
@NullMarked
final class ResumableErrors {
    /** The loss of a shard's cursor, which the client's own cursor can outlive. */
    private static final Set<ErrorCode> LOST_CURSOR =
            Set.of(ErrorCode.CURSOR_NOT_FOUND, ErrorCode.CURSOR_KILLED, ErrorCode.MAX_TIME_MS_EXPIRED);

    private ResumableErrors() {}

    static boolean isResumable(CommandException error) {
        return LOST_CURSOR.contains(error.code()) || RetryLabels.isResumable(error.code());
    }

    /** Reports the loss of a shard's cursor with a code after which drivers resume. */
    static CommandException forClient(CommandException error) {
        return LOST_CURSOR.contains(error.code())
                ? ErrorCode.RETRY_CHANGE_STREAM.because(
                        "The change stream lost its cursor on a shard: %s", String.valueOf(error.getMessage()))
                : error;
    }
}
