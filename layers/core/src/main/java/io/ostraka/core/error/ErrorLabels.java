package io.ostraka.core.error;

import org.jspecify.annotations.NullMarked;

/** The error labels of the drivers' specifications. */
@NullMarked
public final class ErrorLabels {
    /** Passing overload has caused the error, so drivers back off. */
    public static final String OVERLOADED = "SystemOverloadedError";
    /** The overloaded command did not run, and anyone can send it again. */
    public static final String REPEATABLE = "RetryableError";
    /** This attempt had no effect, so drivers report the error of an earlier one. */
    public static final String NOTHING_WRITTEN = "NoWritesPerformed";
    /** The write or commit can be retried with the same {@code txnNumber}. */
    public static final String RETRYABLE = "RetryableWriteError";
    /** The whole transaction can be retried. */
    public static final String TRANSIENT = "TransientTransactionError";
    /** The change stream can be resumed. */
    public static final String RESUMABLE = "ResumableChangeStreamError";

    /** A commit may have succeeded, and can be repeated to find out. */
    public static final String UNKNOWN_COMMIT = "UnknownTransactionCommitResult";

    private ErrorLabels() {}
}
