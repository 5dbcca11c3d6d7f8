package io.ostraka.replication.raft;

import io.ostraka.core.log.LogEvent;
import java.io.IOException;
import java.util.Objects;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Decides whether one follower needs a checkpoint, and keeps it between attempts to send it. Not thread-safe. */
@NullMarked
final class FollowerSync implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(FollowerSync.class);

    /** A full member can reject a checkpoint for hours, and logs the connection of each attempt. */
    private static final long RETRY_MILLIS = 1000;

    /** The next checkpoint can share a damaged table with the store. */
    private static final long REPLACEMENT_MILLIS = 10_000;

    private final PipelinedAppender appender;
    private final RaftContext context;
    private @Nullable OutgoingCheckpoint checkpoint;

    /** The last entry that could not be read from the log. */
    private long unreadableIndex = RaftLog.INVALID_LOG_INDEX;

    private boolean failedBefore;

    FollowerSync(PipelinedAppender appender, RaftContext context) {
        this.appender = appender;
        this.context = context;
    }

    /** Arranges for the follower to get a checkpoint in place of an entry whose segment is damaged or missing. */
    void markUnreadable(long index, RaftLogIOException error) throws IOException {
        if (index != unreadableIndex && appender.isRunning()) {
            LogEvent.log(
                    LOG.atError(),
                    20_000_915,
                    "Taking a new checkpoint for another member: {reason}. If this repeats, see docs/runbooks/damaged-file.md",
                    "entry " + index + " in " + context.files().segmentOf(index) + " is unreadable ("
                            + Objects.requireNonNullElse(error.getCause(), error)
                                    .getMessage() + ")");
        }
        unreadableIndex = index;
    }

    boolean isNeeded(long nextIndex) {
        return (nextIndex <= unreadableIndex
                        && unreadableIndex
                                <= context.checkpoints().points().latest().getIndex())
                || appender.shouldInstallSnapshot() != null;
    }

    /** Brings the follower to a position from which the log continues. Pauses before it throws. */
    void run(FollowerChannel channel) throws IOException {
        long committed = appender.requestCommitIndex();
        if (committed > 0 && logContinuesAfter(committed)) {
            // The follower is being added again, or the reply to its last chunk was lost.
            appender.getFollower().setNextIndex(committed + 1);
        } else {
            send(channel);
        }
        appender.getFollower().setAttemptedToInstallSnapshot();
        appender.triggerHeartbeat();
        close();
    }

    private void send(FollowerChannel channel) throws IOException {
        try {
            if (checkpoint == null) {
                checkpoint =
                        context.checkpoints().create(appender.getFollowerId().toString());
            }
            new CheckpointSender(appender, channel, context, checkpoint).send();
        } catch (IOException e) {
            long pause = RETRY_MILLIS;
            if (appender.isRunning() && (checkpoint == null || e instanceof CheckpointChunks.UnreadableException)) {
                LogEvent.log(
                        LOG.atError(),
                        20_000_904,
                        "Cannot send a checkpoint to another member: {reason}. If a file is damaged, see docs/runbooks/damaged-file.md",
                        e.getMessage());
                close();
                pause = failedBefore ? REPLACEMENT_MILLIS : RETRY_MILLIS;
                failedBefore = true;
            }
            var _ = appender.pause(pause);
            throw e;
        }
    }

    private boolean logContinuesAfter(long index) {
        return index >= unreadableIndex && appender.getPrevious(index + 1) != null;
    }

    /** Releases a checkpoint whose transfer has stalled, or after which the log is gone. */
    void releaseIfStale() {
        if (checkpoint != null
                && (checkpoint.isAbandoned()
                        || !logContinuesAfter(checkpoint.at().getIndex()))) {
            close();
        }
    }

    @Override
    public void close() {
        if (checkpoint != null) {
            context.checkpoints().release(checkpoint);
            checkpoint = null;
        }
    }
}
