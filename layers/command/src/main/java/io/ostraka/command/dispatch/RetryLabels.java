package io.ostraka.command.dispatch;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import java.util.Set;

/** The error labels that tell drivers to retry a write or transaction. */
public final class RetryLabels {
    /** The write can be retried with the same {@code txnNumber}. */
    public static final String RETRYABLE = "RetryableWriteError";

    /** This attempt wrote nothing, so an earlier attempt's error is more informative. */
    public static final String NOTHING_WRITTEN = "NoWritesPerformed";

    /** The whole transaction can be retried. */
    public static final String TRANSIENT = "TransientTransactionError";

    /** The codes in the retryable writes specification. */
    private static final Set<ErrorCode> CODES = Set.of(
            ErrorCode.HOST_UNREACHABLE,
            ErrorCode.HOST_NOT_FOUND,
            ErrorCode.NETWORK_TIMEOUT,
            ErrorCode.SHUTDOWN_IN_PROGRESS,
            ErrorCode.PRIMARY_STEPPED_DOWN,
            ErrorCode.EXCEEDED_TIME_LIMIT,
            ErrorCode.SOCKET_EXCEPTION,
            ErrorCode.NOT_WRITABLE_PRIMARY,
            ErrorCode.INTERRUPTED_AT_SHUTDOWN,
            ErrorCode.INTERRUPTED_DUE_TO_REPL_STATE_CHANGE,
            ErrorCode.NOT_PRIMARY_NO_SECONDARY_OK,
            ErrorCode.NOT_PRIMARY_OR_SECONDARY,
            ErrorCode.READ_CONCERN_MAJORITY_NOT_AVAILABLE_YET);

    /** The codes that make a transaction error transient. */
    private static final Set<ErrorCode> PASSING = Set.of(
            ErrorCode.WRITE_CONFLICT,
            ErrorCode.LOCK_TIMEOUT,
            ErrorCode.SNAPSHOT_UNAVAILABLE,
            ErrorCode.SNAPSHOT_TOO_OLD,
            ErrorCode.MIGRATION_CONFLICT,
            ErrorCode.STALE_CONFIG,
            ErrorCode.STALE_DB_VERSION,
            ErrorCode.NO_SUCH_TRANSACTION);

    private static final Set<String> ENDS = Set.of("commitTransaction", "abortTransaction");

    private RetryLabels() {}

    /** Whether a write can be retried after this error. */
    public static boolean isRetryable(ErrorCode code) {
        return CODES.contains(code);
    }

    /** Whether a transaction can be retried after this error. */
    public static boolean isTransient(ErrorCode code) {
        return PASSING.contains(code) || CODES.contains(code);
    }

    /** Adds the labels that apply to the operation. */
    static CommandException on(CommandException failed, Operation operation) {
        if (operation.isInTransaction()) {
            return inTransaction(failed, ENDS.contains(operation.command()));
        }
        if (operation.options().txnNumber().isEmpty() || !isRetryable(failed.code())) {
            return failed;
        }
        CommandException labelled = failed.labelled(RETRYABLE);
        return operation.hasProposed() ? labelled : labelled.labelled(NOTHING_WRITTEN);
    }

    /** Labels an error in a transaction. {@code ends} is true for commit and abort, which are retried alone. */
    private static CommandException inTransaction(CommandException failed, boolean ends) {
        if (ends && isRetryable(failed.code())) {
            return failed.labelled(RETRYABLE);
        }
        return isTransient(failed.code()) ? failed.labelled(TRANSIENT) : failed;
    }

    /** Whether a router handles this error by sending the statement to other shards. */
    public static boolean needsRetargeting(ErrorCode code) {
        return code.kind() == ErrorCode.Kind.ROUTING
                || code == ErrorCode.COMMAND_ON_SHARDED_VIEW_NOT_SUPPORTED_ON_MONGOD;
    }

    /** Whether a read can succeed at a later cluster time. */
    public static boolean needsNewSnapshot(ErrorCode code) {
        return code == ErrorCode.SNAPSHOT_TOO_OLD
                || code == ErrorCode.SNAPSHOT_UNAVAILABLE
                || code == ErrorCode.MIGRATION_CONFLICT;
    }
}
