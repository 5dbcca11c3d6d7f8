package io.ostraka.replication.raft;

import io.ostraka.core.file.Directories;
import io.ostraka.core.file.Durable;
import io.ostraka.core.log.LogEvent;
import io.ostraka.replication.LogPosition;
import io.ostraka.replication.ReplicatedState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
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
 * Makes the Raft log, its base and the store agree before Ratis opens them. Every step is idempotent, so a crash
 * during recovery is recovered in the same way.
 */
@NullMarked
final class LogRecovery {
    private static final Logger LOG = LoggerFactory.getLogger(LogRecovery.class);

    private static final String RESYNC_PREFIX = "replaces-";

    /** Ratis reads every segment at startup, so a restart keeps only this much of the log that only followers can need. */
    private static final long KEPT_BYTES = 1L << 30;

    private LogRecovery() {}

    static void allowResync(Path directory, UUID formerGroup) throws IOException {
        Durable.replace(directory.resolve(RESYNC_PREFIX + formerGroup), "");
    }

    /**
     * Recovers a group's directory and returns the index of its {@link LogBase}, or -1. Throws {@link RaftFailure} if committed
     * entries are missing.
     */
    static long run(Path group, UUID incarnation, ReplicatedState state) throws IOException {
        removeIncompleteFiles(group);
        Optional<LogBase> base = LogBase.newest(group);
        long baseIndex = base.map(found -> found.at().getIndex()).orElse(-1L);
        LogPosition applied = state.applied();
        long appliedIndex =
                Math.max(requiredIndex(applied, incarnation), requiredIndex(state.highestApplied(), incarnation));
        long syncedIndex = Math.max(baseIndex, appliedIndex);
        LogDirectory.recoverTruncation(group, syncedIndex);
        Log log = inspect(group, baseIndex, syncedIndex);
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
        long flushedIndex = base.map(found -> found.storeIndex().orElse(0)).orElse(0L);
        if ((sameGroup ? applied.index() : 0) < flushedIndex) {
            throw RaftFailure.damaged(
                    group,
                    "continues after entry " + flushedIndex + ", but the store in db/ is missing or an older copy");
        }
        repair(log);
        Optional<LogBase> checkpoint = base.filter(LogBase::isCheckpoint);
        if (checkpoint.isPresent() && (!sameGroup || applied.index() < baseIndex)) {
            LogEvent.log(
                    LOG.atInfo(),
                    20_000_025,
                    "Restoring the store from checkpoint {path}",
                    checkpoint.get().path());
            state.restore(checkpoint.get().path());
        }
        return baseIndex;
    }

    /** Term 0 marks data from before the log existed. */
    private static long requiredIndex(LogPosition applied, UUID incarnation) {
        return applied.incarnation().equals(incarnation) && applied.term() > 0 ? applied.index() : -1;
    }

    private static RaftFailure lostEntries(Path group, Log log, String evidence) {
        return RaftFailure.damaged(
                group.resolve("current"),
                "has lost the log entries from index " + (log.lastIndex() + 1)
                        + " (log_inprogress_*, or flushed_* or checkpoint_* in sm/)" + evidence);
    }

    private static void removeIncompleteFiles(Path group) throws IOException {
        IncomingCheckpoint.deleteTransfers(group);
        for (Path unfinished : Directories.list(group, "unfinished.*")) {
            Directories.delete(unfinished);
        }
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
     * @param lastIndex the last index of the log or its base
     * @param open the contents of the segment that was being written
     * @param obsolete the segments before the base that are not kept
     */
    private record Log(long lastIndex, Map<SegmentFile, SegmentFile.Contents> open, List<Path> obsolete) {}

    /** Checks that the log continues its base without a gap. Changes nothing. */
    private static Log inspect(Path group, long baseIndex, long syncedIndex) throws IOException {
        List<SegmentFile> segments = SegmentFile.list(group);
        int obsolete = countExcess(segments, baseIndex);
        List<Path> seen = new ArrayList<>(
                segments.stream().limit(obsolete).map(SegmentFile::path).toList());
        Map<SegmentFile, SegmentFile.Contents> open = new HashMap<>();
        long last = -1;
        for (SegmentFile segment : segments.subList(obsolete, segments.size())) {
            if (segment.first() > last + 1) {
                long missing = Math.max(last, baseIndex) + 1;
                if (segment.first() > missing) {
                    throw RaftFailure.damaged(
                            segment.path(),
                            "follows a gap: log_" + missing + "-* or flushed_* or checkpoint_* in sm/ is missing");
                }
                obsolete = seen.size();
            }
            // Ratis would delete an emptied segment and then wait for its entries forever.
            SegmentFile.Contents contents = segment.scan(syncedIndex, _ -> {});
            segment.checkComplete(contents);
            last = contents.lastIndex();
            if (segment.last().isEmpty()) {
                open.put(segment, contents);
            }
            seen.add(segment.path());
        }
        return new Log(Math.max(last, baseIndex), open, last < baseIndex ? seen : seen.subList(0, obsolete));
    }

    /** Returns how many of the oldest segments are deleted unread. */
    private static int countExcess(List<SegmentFile> segments, long baseIndex) throws IOException {
        long bytes = 0;
        for (int count = segments.size(); count > 0; count--) {
            SegmentFile segment = segments.get(count - 1);
            bytes += segment.last().orElse(Long.MAX_VALUE) < baseIndex ? Files.size(segment.path()) : 0;
            if (bytes > KEPT_BYTES) {
                return count;
            }
        }
        return 0;
    }

    private static void repair(Log log) throws IOException {
        for (var segment : log.open().entrySet()) {
            if (segment.getValue().torn()) {
                LogEvent.log(
                        LOG.atWarn(),
                        20_000_024,
                        "{path} ends with invalid data. If the file was damaged rather than torn by a crash, this member may have lost any number of entries at its end",
                        segment.getKey().path());
            }
            segment.getKey().rewrite(segment.getValue());
        }
        for (Path segment : log.obsolete()) {
            Files.delete(segment);
        }
    }
}
