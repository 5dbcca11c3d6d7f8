package io.ostraka.command.dispatch;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.OperationWrites;
import java.util.List;
import java.util.Set;

/** The error labels that tell drivers to retry a write or transaction, or to resume a change stream. */
public final class RetryLabels {
    /** The write can be retried with the same {@code txnNumber}. */
    public static final String RETRYABLE = "RetryableWriteError";

    /** This attempt wrote nothing, so an earlier attempt's error is more informative. */
    public static final String NOTHING_WRITTEN = "NoWritesPerformed";

    /** The whole transaction can be retried. */
    public static final String TRANSIENT = "TransientTransactionError";

    private static final String RESUMABLE = "ResumableChangeStreamError";

    private static final Set<ErrorCode> RESUMABLE_CODES = Set.of(
            ErrorCode.RETRY_CHANGE_STREAM,
            ErrorCode.CONFIG_SERVER_UNREACHABLE,
            ErrorCode.FAILED_TO_SATISFY_READ_PREFERENCE);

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

    /** Whether a change stream can be resumed after this error. */
    public static boolean isResumable(ErrorCode code) {
        return code.kind() == ErrorCode.Kind.FAILOVER
                || code.kind() == ErrorCode.Kind.ROUTING
                || RESUMABLE_CODES.contains(code);
    }

    /** Returns the labels of an error in this request. Commit and abort are retried without their transaction. */
    public static List<String> of(ErrorCode code, RawDocument request, boolean changeStream) {
        if (request.find("txnNumber") == null) {
            return changeStream && isResumable(code) ? List.of(RESUMABLE) : List.of();
        }
        boolean transaction = request.find("autocommit") != null;
        if (isRetryable(code) && (!transaction || ENDS.contains(request.firstName()))) {
            return List.of(RETRYABLE);
        }
        return transaction && isTransient(code) ? List.of(TRANSIENT) : List.of();
    }

    /** Whether a request is an {@code aggregate} that starts with {@code $changeStream}. */
    public static boolean opensChangeStream(RawDocument request) {
        RawCursor pipeline = "aggregate".equals(request.firstName()) ? request.find("pipeline") : null;
        if (pipeline == null || !pipeline.isArray()) {
            return false;
        }
        RawCursor first = pipeline.document().cursor();
        return first.next()
                && first.isDocument()
                && "$changeStream".equals(first.document().firstName());
    }

    /** Labels the error of a request, wherever it was raised. */
    static CommandException on(
            CommandException failed, RawDocument request, boolean changeStream, OperationWrites writes) {
        CommandException labelled = failed.isOverload() ? onOverload(failed, request, changeStream, writes) : failed;
        for (String label : of(failed.code(), request, changeStream)) {
            labelled = labelled.labelled(label);
            if (label.equals(RETRYABLE) && request.find("autocommit") == null && !writes.hasProposed()) {
                labelled = labelled.labelled(NOTHING_WRITTEN);
            }
        }
        return labelled;
    }

    /** Decides anew for a shard's error, because other shards may have done their part. */
    private static CommandException onOverload(
            CommandException failed, RawDocument request, boolean changeStream, OperationWrites writes) {
        if (writes.isRepeatable(request.find("txnNumber") != null)) {
            return failed.labelled(CommandException.REPEATABLE_LABEL);
        }
        CommandException unrepeatable = failed.unlabelled(CommandException.REPEATABLE_LABEL);
        if (request.find("autocommit") != null && !ENDS.contains(request.firstName())) {
            return unrepeatable.labelled(TRANSIENT);
        }
        return changeStream ? unrepeatable.labelled(RESUMABLE) : unrepeatable;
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
