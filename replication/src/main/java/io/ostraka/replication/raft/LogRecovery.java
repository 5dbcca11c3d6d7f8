package io.ostraka.replication.raft;

import io.ostraka.core.file.Directories;
import io.ostraka.core.log.LogEvent;
import io.ostraka.replication.LogPosition;
import io.ostraka.replication.ReplicatedState;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the checkpoint, the Raft log and the store agree before Ratis opens them. Every step is idempotent, so a crash
 * during recovery is recovered in the same way.
 */
@NullMarked
final class LogRecovery {
    private static final Logger LOG = LoggerFactory.getLogger(LogRecovery.class);

    private LogRecovery() {}

    /**
     * Recovers a group's directory and returns the index of its checkpoint, or -1. Throws {@link RaftFailure} if committed
     * entries are missing.
     */
    static long run(Path group, UUID incarnation, ReplicatedState state) throws IOException {
        removeIncompleteFiles(group);
        Optional<Checkpoints.Checkpoint> checkpoint =
                Checkpoints.list(group.resolve("sm")).stream().reduce((_, newer) -> newer);
        long checkpointIndex = checkpoint.map(found -> found.at().getIndex()).orElse(-1L);
        long lastIndex = recoverLog(group, checkpointIndex);
        LogPosition applied = state.applied();
        boolean sameGroup = applied.incarnation().equals(incarnation);
        if (!sameGroup && applied.index() > 0) {
            throw RaftFailure.damaged(group, "does not belong to the store in db/");
        }
        // Term 0 marks data from before the log existed.
        if (applied.term() > 0 && applied.index() > lastIndex) {
            throw RaftFailure.damaged(
                    group.resolve("current"),
                    "has lost the log entries from index " + (lastIndex + 1) + " (log_inprogress_*)");
        }
        if (checkpoint.isPresent() && applied.index() < checkpointIndex) {
            LogEvent.log(
                    LOG.atInfo(),
                    20_000_025,
                    "Restoring the store from checkpoint {path}",
                    checkpoint.get().path());
            state.restore(checkpoint.get().path());
        }
        return checkpointIndex;
    }

    private static void removeIncompleteFiles(Path group) throws IOException {
        Directories.delete(group.resolve("tmp"));
        for (Path file : Directories.list(group.resolve("current"), ".*\\.tmp")) {
            Files.delete(file);
        }
        // Ratis publishes a received checkpoint with two renames; between them there is no checkpoint directory.
        for (Path previous : Directories.list(group, "sm\\.tmp.*").reversed()) {
            if (Files.exists(group.resolve("sm"))) {
                Directories.delete(previous);
            } else {
                Files.move(previous, group.resolve("sm"), StandardCopyOption.ATOMIC_MOVE);
            }
        }
    }

    /** Leaves a gapless log that continues the checkpoint, and returns the last index of the two. */
    private static long recoverLog(Path group, long checkpointIndex) throws IOException {
        List<Path> contiguous = new ArrayList<>();
        long last = -1;
        for (SegmentFile segment : SegmentFile.list(group)) {
            if (segment.first() > last + 1) {
                long missing = Math.max(last, checkpointIndex) + 1;
                if (segment.first() > missing) {
                    throw RaftFailure.damaged(
                            segment.path(), "follows a gap: log_" + missing + "-* or a checkpoint in sm/ is missing");
                }
                deleteAll(contiguous);
            }
            last = segment.last().isPresent() ? segment.last().getAsLong() : truncateTornEntry(segment);
            contiguous.add(segment.path());
        }
        if (last < checkpointIndex) {
            deleteAll(contiguous);
        }
        return Math.max(last, checkpointIndex);
    }

    private static void deleteAll(List<Path> segments) throws IOException {
        for (Path segment : segments) {
            Files.delete(segment);
        }
        segments.clear();
    }

    private static long truncateTornEntry(SegmentFile segment) throws IOException {
        SegmentFile.Contents contents = segment.scan();
        if (contents.torn()) {
            LogEvent.log(LOG.atWarn(), 20_000_024, "Discarding the incomplete final entry of {path}", segment.path());
            try (FileChannel file = FileChannel.open(segment.path(), StandardOpenOption.WRITE)) {
                file.truncate(contents.validBytes());
                file.force(true);
            }
        }
        return contents.lastIndex();
    }

    /** Finds the closed segment that Ratis could not load; its own errors do not name the file. */
    static Optional<RaftFailure> findDamagedSegment(Path group) {
        try {
            for (SegmentFile segment : SegmentFile.list(group)) {
                segment.checkComplete(segment.scan());
            }
        } catch (RaftFailure damaged) {
            return Optional.of(damaged);
        } catch (IOException e) {
            LogEvent.log(LOG.atWarn(), 20_000_023, "Cannot read the Raft log in {directory}", group, e);
        }
        return Optional.empty();
    }
}
