package io.ostraka.replication.raft;

import io.ostraka.core.log.LogEvent;
import io.ostraka.core.time.Clock;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Takes a new checkpoint when the leader cannot read the files that a follower needs. Thread-safe. */
@NullMarked
final class CheckpointRenewal {
    private static final Logger LOG = LoggerFactory.getLogger(CheckpointRenewal.class);

    /** Senders retry several times a second, and a new checkpoint can share a damaged table with the store. */
    private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final Runnable startCheckpoint;
    private final LogRetention retention;
    private final Clock clock;
    private long dueNanos;

    CheckpointRenewal(Runnable startCheckpoint, LogRetention retention, Clock clock) {
        this.startCheckpoint = startCheckpoint;
        this.retention = retention;
        this.clock = clock;
        dueNanos = clock.nanos();
    }

    /** Starts a checkpoint in the background, unless one was requested recently. */
    synchronized void request(String reason) {
        if (clock.nanos() - dueNanos >= 0) {
            dueNanos = clock.nanos() + INTERVAL_NANOS;
            LogEvent.log(
                    LOG.atError(),
                    20_000_915,
                    "Taking a new checkpoint for another member: {reason}. If this repeats, step this member down and resync it",
                    reason);
            retention.requireCheckpoint();
            startCheckpoint.run();
        }
    }
}
