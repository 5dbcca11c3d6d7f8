package io.ostraka.node.command.write;

import static io.ostraka.core.error.ErrorCode.INVALID_OPTIONS;

import io.ostraka.command.dispatch.RetryLabels;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.node.write.WriteError;
import java.util.List;
import java.util.Set;

/** Builds the common fields of write replies. */
final class WriteReply {
    private static final Set<ErrorCode> ENDS =
            Set.of(ErrorCode.MAX_TIME_MS_EXPIRED, ErrorCode.INTERRUPTED, ErrorCode.CURSOR_KILLED);

    private WriteReply() {}

    /** Adds any {@code writeErrors}. */
    static RawDocument finish(RawBuilder reply, List<WriteError> errors) {
        if (!errors.isEmpty()) {
            reply.openArray("writeErrors");
            for (int i = 0; i < errors.size(); i++) {
                reply.put(Integer.toString(i), errors.get(i).toDocument());
            }
            reply.close();
        }
        return reply.build();
    }

    /** Adds {@code retriedStmtIds}, the statements whose stored results were returned. */
    static void retried(RawBuilder reply, List<Integer> statements) {
        if (!statements.isEmpty()) {
            reply.openArray("retriedStmtIds");
            for (int i = 0; i < statements.size(); i++) {
                reply.put(Integer.toString(i), statements.get(i));
            }
            reply.close();
        }
    }

    /** Throws InvalidOptions for a multi-document statement in a retryable write. */
    static void refuseNumbered(Operation operation, boolean many, String word) {
        if (many && operation.options().txnNumber().isPresent() && !operation.isInTransaction()) {
            throw INVALID_OPTIONS.because("Cannot use retryable writes with %s; omit the txnNumber", word);
        }
    }

    /** Whether an error, such as a step-down or a kill, ends the whole command. */
    static boolean endsAll(CommandException error, Operation operation) {
        if (operation.isInTransaction() && RetryLabels.isTransient(error.code())) {
            return true;
        }
        return operation.repeatsAfter(error)
                || error.code().kind() == ErrorCode.Kind.FAILOVER
                || ENDS.contains(error.code());
    }
}
