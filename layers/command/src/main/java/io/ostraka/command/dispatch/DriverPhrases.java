package io.ostraka.command.dispatch;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * Keeps phrases out of cursor errors that the Node.js driver takes for the normal end of a stream. They can come from
 * a member of an earlier release, or from a value that a message quotes.
 */
@NullMarked
final class DriverPhrases {
    private static final Set<String> CURSOR_COMMANDS =
            Set.of("find", "aggregate", "getMore", "listCollections", "listIndexes");
    private static final String KILLED = "operation was interrupted";

    private DriverPhrases() {}

    /** Rewords an error, unless it is MongoDB's own message for {@code killOp} and {@code killSessions}. */
    static CommandException avoid(CommandException error, RawDocument request) {
        String message = String.valueOf(error.getMessage());
        if (!CURSOR_COMMANDS.contains(String.valueOf(request.firstName()))
                || (error.code() == ErrorCode.INTERRUPTED && message.startsWith(KILLED))) {
            return error;
        }
        String reworded =
                message.replace(KILLED, "operation was stopped").replace("server is closed", "server has closed");
        return reworded.equals(message) ? error : error.withMessage(reworded);
    }
}
