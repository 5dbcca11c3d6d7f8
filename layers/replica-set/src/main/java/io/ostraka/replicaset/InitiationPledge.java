package io.ostraka.replicaset;

import static io.ostraka.core.error.ErrorCode.ALREADY_INITIALIZED;
import static io.ostraka.core.error.ErrorCode.CONFLICTING_OPERATION_IN_PROGRESS;

import io.ostraka.core.time.Clock;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/**
 * The initiating member that an empty member has pledged to follow, so that only one of several concurrent initiations
 * succeeds. It is kept in memory and expires, because the initiator may crash. Thread-safe.
 */
final class InitiationPledge {
    /** Longer than an initiator takes to contact all members and to start. */
    private static final long LIFETIME_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final Clock clock;
    private UUID to;
    private long untilNanos;
    private OptionalLong countedNanos = OptionalLong.empty();

    InitiationPledge(Clock clock) {
        this.clock = clock;
    }

    /** Gives or renews a pledge. Throws as {@link #check} does, or AlreadyInitialized if a replica set expects a member here. */
    synchronized void give(UUID initiator) {
        check(initiator);
        if (countedNanos.isPresent() && clock.nanos() - countedNanos.getAsLong() < LIFETIME_NANOS) {
            throw ALREADY_INITIALIZED.because(
                    "Cannot initiate: an existing replica set has a member at this address, but the data "
                            + "directory is empty. That replica set's primary will resync it.");
        }
        to = initiator;
        untilNanos = clock.nanos() + LIFETIME_NANOS;
    }

    /** Throws ConflictingOperationInProgress if another initiator holds the pledge. */
    synchronized void check(UUID initiator) {
        if (to != null && !to.equals(initiator) && untilNanos - clock.nanos() > 0) {
            throw CONFLICTING_OPERATION_IN_PROGRESS.because(
                    "Another member is initiating a replica set that includes this member. Check rs.status() "
                            + "in a few seconds.");
        }
    }

    /** Records that a leader has sent its log to this address, as it does several times a second to a member that was emptied. */
    synchronized void counted() {
        countedNanos = OptionalLong.of(clock.nanos());
    }

    synchronized void withdraw(UUID initiator) {
        if (initiator.equals(to)) {
            to = null;
        }
    }
}
