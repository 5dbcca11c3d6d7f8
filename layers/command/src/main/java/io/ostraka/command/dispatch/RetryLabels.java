package io.ostraka.command.dispatch;

import static io.ostraka.core.error.ErrorLabels.NOTHING_WRITTEN;
import static io.ostraka.core.error.ErrorLabels.REPEATABLE;
import static io.ostraka.core.error.ErrorLabels.RESUMABLE;
import static io.ostraka.core.error.ErrorLabels.RETRYABLE;
import static io.ostraka.core.error.ErrorLabels.TRANSIENT;
import static io.ostraka.core.error.ErrorLabels.UNKNOWN_COMMIT;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.OperationWrites;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** The error labels that tell drivers to retry a write or transaction, or to resume a change stream. */
public final class RetryLabels {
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

    /** Returns the labels of an error in this request, if it is no overload and may have had an effect. */
    public static List<String> of(ErrorCode code, RawDocument request, boolean changeStream) {
        return retryLabel(code, false, request, changeStream).stream().toList();
    }

    /** The label that makes a driver try again in the way that is safe for a request, whatever its effect was. */
    private static Optional<String> retryLabel(
            ErrorCode code, boolean overload, RawDocument request, boolean changeStream) {
        if (request.find("txnNumber") == null) {
            return Optional.of(RESUMABLE).filter(_ -> changeStream && (overload || isResumable(code)));
        }
        boolean transaction = request.find("autocommit") != null;
        // Commit and abort are retried without their transaction.
        if ((overload || isRetryable(code)) && (!transaction || ENDS.contains(request.firstName()))) {
            return Optional.of(RETRYABLE);
        }
        return Optional.of(TRANSIENT).filter(_ -> transaction && (overload || isTransient(code)));
    }

    /** Whether a request is an {@code aggregate} that starts with {@code $changeStream}. */
    public static boolean opensChangeStream(RawDocument request) {
        RawCursor pipeline = request.startsWith("aggregate") ? request.find("pipeline") : null;
        if (pipeline == null || !pipeline.isArray()) {
            return false;
        }
        RawCursor first = pipeline.document().cursor();
        return first.next()
                && first.isDocument()
                && "$changeStream".equals(first.document().firstName());
    }

    /**
     * Labels the error of a request, by the table in docs/internals/resources.md. A shard's labels are decided again,
     * because other shards may have done their part.
     */
    static CommandException on(
            CommandException failed, RawDocument request, boolean changeStream, OperationWrites writes) {
        CommandException labelled = failed.allowingEffect();
        if (failed.isOverload()) {
            labelled = labelled.unlabelled(RETRYABLE).unlabelled(TRANSIENT).unlabelled(RESUMABLE);
        }
        boolean noEffect = writes.isRepeatable(false);
        boolean transaction = request.find("autocommit") != null;
        boolean partialBatch = !transaction && request.find("txnNumber") != null && !writes.isRepeatable(true);
        Optional<String> retry = retryLabel(failed.code(), failed.isOverload() && !partialBatch, request, changeStream);
        labelled = retry.map(labelled::labelled).orElse(labelled);
        // Some drivers derive this label only from a list of codes, and without it do not repeat the commit.
        if (failed.isOverload() && transaction && "commitTransaction".equals(request.firstName())) {
            labelled = labelled.labelled(UNKNOWN_COMMIT);
        }
        if (noEffect && failed.isOverload()) {
            return labelled.labelled(REPEATABLE).labelled(NOTHING_WRITTEN);
        }
        return noEffect && !transaction && retry.equals(Optional.of(RETRYABLE))
                ? labelled.labelled(NOTHING_WRITTEN)
                : labelled;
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
