package io.ostraka.replication.raft;

import io.ostraka.core.file.Directories;
import io.ostraka.core.file.Durable;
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
import java.util.HashMap;
import java.util.List;
import java.util.Map;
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

    private static final String RESYNC_PREFIX = "replaces-";

    private LogRecovery() {}

    static void allowResync(Path directory, UUID formerGroup) throws IOException {
        Durable.replace(directory.resolve(RESYNC_PREFIX + formerGroup), "");
    }

    /**
     * Recovers a group's directory and returns the index of its checkpoint, or -1. Throws {@link RaftFailure} if committed
     * entries are missing.
     */
    static long run(Path group, UUID incarnation, ReplicatedState state) throws IOException {
        removeIncompleteFiles(group);
        Optional<Checkpoints.Checkpoint> checkpoint =
                Checkpoints.list(group.resolve("sm")).stream().reduce((_, newer) -> newer);
        long checkpointIndex = checkpoint.map(found -> found.at().getIndex()).orElse(-1L);
        Log log = inspect(group, checkpointIndex);
        LogPosition applied = state.applied();
        boolean sameGroup = applied.incarnation().equals(incarnation);
        if (!sameGroup
                && applied.index() > 0
                && !Files.exists(group.resolveSibling(RESYNC_PREFIX + applied.incarnation()))) {
            throw RaftFailure.damaged(group, "does not belong to the store in db/");
        }
        if (log.lastIndex() < requiredIndex(applied, incarnation)) {
            throw lostEntries(group, log, "");
        }
        if (log.lastIndex() < requiredIndex(state.highestApplied(), incarnation)) {
            throw lostEntries(group, log, ", according to ostraka.applied");
        }
        repair(log);
        if (checkpoint.isPresent() && (!sameGroup || applied.index() < checkpointIndex)) {
            LogEvent.log(
                    LOG.atInfo(),
                    20_000_025,
                    "Restoring the store from checkpoint {path}",
                    checkpoint.get().path());
            state.restore(checkpoint.get().path());
        }
        return checkpointIndex;
    }

    /** Term 0 marks data from before the log existed. */
    private static long requiredIndex(LogPosition applied, UUID incarnation) {
        return applied.incarnation().equals(incarnation) && applied.term() > 0 ? applied.index() : -1;
    }

    private static RaftFailure lostEntries(Path group, Log log, String evidence) {
        return RaftFailure.damaged(
                group.resolve("current"),
                "has lost the log entries from index " + (log.lastIndex() + 1)
                        + " (log_inprogress_*, or a checkpoint in sm/)" + evidence);
    }

    private static void removeIncompleteFiles(Path group) throws IOException {
        IncomingCheckpoint.deleteTransfers(group);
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

    /**
     * The state of a log before its repair.
     *
     * @param lastIndex the last index of the log or the checkpoint
     * @param torn the valid length of each segment that ends with an incomplete entry
     * @param obsolete the segments that the checkpoint has replaced
     */
    private record Log(long lastIndex, Map<Path, Integer> torn, List<Path> obsolete) {}

    /** Checks that the log continues the checkpoint without a gap. Changes nothing. */
    private static Log inspect(Path group, long checkpointIndex) throws IOException {
        List<Path> seen = new ArrayList<>();
        Map<Path, Integer> torn = new HashMap<>();
        int obsolete = 0;
        long last = -1;
        for (SegmentFile segment : SegmentFile.list(group)) {
            if (segment.first() > last + 1) {
                long missing = Math.max(last, checkpointIndex) + 1;
                if (segment.first() > missing) {
                    throw RaftFailure.damaged(
                            segment.path(), "follows a gap: log_" + missing + "-* or a checkpoint in sm/ is missing");
                }
                obsolete = seen.size();
            }
            // Ratis would delete an emptied segment and then wait for its entries forever.
            SegmentFile.Contents contents = segment.scan();
            segment.checkComplete(contents);
            last = contents.lastIndex();
            if (contents.torn()) {
                torn.put(segment.path(), contents.validBytes());
            }
            seen.add(segment.path());
        }
        return new Log(
                Math.max(last, checkpointIndex), torn, last < checkpointIndex ? seen : seen.subList(0, obsolete));
    }

    private static void repair(Log log) throws IOException {
        for (var segment : log.torn().entrySet()) {
            LogEvent.log(
                    LOG.atWarn(),
                    20_000_024,
                    "{path} ends with invalid data. If the file was damaged rather than torn by a crash, this member may have lost any number of entries at its end",
                    segment.getKey());
            try (FileChannel file = FileChannel.open(segment.getKey(), StandardOpenOption.WRITE)) {
                file.truncate(segment.getValue());
                file.force(true);
            }
        }
        for (Path segment : log.obsolete()) {
            Files.delete(segment);
        }
    }
}
