package io.ostraka.wire.replicaset;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.time.Timeouts;
import io.ostraka.wire.client.ClusterClient;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** Decides whether a failed command may be sent to another member, and how long to look for a primary. */
@NullMarked
public enum RetryPolicy {
    /** A client's command that must not run twice. It is resent only if it certainly did not run. */
    AT_MOST_ONCE,
    /** A client's read or retryable write. */
    IDEMPOTENT,
    /** An idempotent command of a coordinator or migration. These have their own recovery, so it waits only for an election. */
    INTERNAL;

    /** Marks the error reply of a detached replica set. */
    public static final String DETACHED_FIELD = "detached";

    private static final Set<ErrorCode> NOT_PRIMARY = Set.of(
            ErrorCode.NOT_WRITABLE_PRIMARY, ErrorCode.NOT_PRIMARY_NO_SECONDARY_OK, ErrorCode.NOT_PRIMARY_OR_SECONDARY);
    private static final Set<ErrorCode> INTERRUPTED = Set.of(
            ErrorCode.PRIMARY_STEPPED_DOWN,
            ErrorCode.SHUTDOWN_IN_PROGRESS,
            ErrorCode.INTERRUPTED_AT_SHUTDOWN,
            ErrorCode.INTERRUPTED_DUE_TO_REPL_STATE_CHANGE);

    boolean allowsRetry(CommandException error) {
        boolean didNotRun = error.code().meansNotRun() || ClusterClient.wasNotSent(error);
        return didNotRun || (this != AT_MOST_ONCE && error.code().kind() == ErrorCode.Kind.FAILOVER);
    }

    /** Whether a command may have ended without any reply from the member. */
    static boolean mayHideFailover(CommandException error) {
        return switch (error.code()) {
            case MAX_TIME_MS_EXPIRED, CLIENT_DISCONNECT, INTERRUPTED, NETWORK_TIMEOUT, HOST_UNREACHABLE -> true;
            default -> false;
        };
    }

    /** Whether a member stepped down or lost its connection while it ran a command. */
    static boolean wasInterrupted(CommandException error) {
        return INTERRUPTED.contains(error.code())
                || (error.code() == ErrorCode.HOST_UNREACHABLE && !ClusterClient.wasNotSent(error));
    }

    /** Returns how long to keep trying, given the latest error from each member. */
    Duration timeout(List<CommandException> errors) {
        if (this == INTERNAL) {
            return errors.size() > 1 && errors.stream().anyMatch(RetryPolicy::isNotPrimary)
                    ? Timeouts.PRIMARY.duration()
                    : Duration.ZERO;
        }
        return errors.stream().allMatch(error -> ClusterClient.wasRefused(error) || isDetached(error))
                ? Timeouts.RESTART.duration()
                : Timeouts.PRIMARY.duration();
    }

    /**
     * Returns the error for the caller. A member's state change reaches clients as HostUnreachable; otherwise a driver
     * would attribute it to the router and close its connections there.
     */
    CommandException report(CommandException error, String replicaSet) {
        if (this == INTERNAL || !(isNotPrimary(error) || INTERRUPTED.contains(error.code()))) {
            return error;
        }
        CommandException reported = ErrorCode.HOST_UNREACHABLE
                .because(
                        "The operation failed on a member of replica set %s: %s",
                        replicaSet, String.valueOf(error.getMessage()))
                .with(error.extra());
        for (String label : error.labels()) {
            reported = reported.labelled(label);
        }
        return reported;
    }

    /** Whether a replica set rejects cluster requests until an operator rejoins it, so that no election can help. */
    public static boolean isDetached(CommandException error) {
        return error.extra().containsKey(DETACHED_FIELD);
    }

    static boolean isNotPrimary(CommandException error) {
        return NOT_PRIMARY.contains(error.code());
    }
}
