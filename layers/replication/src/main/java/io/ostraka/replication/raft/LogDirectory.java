package io.ostraka.replication.raft;

import io.ostraka.core.file.CheckedFile;
import io.ostraka.core.file.Durable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.OptionalLong;
import org.apache.ratis.util.function.CheckedSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Makes Ratis's changes to the segment files durable and recoverable. Ratis itself syncs only their contents. Thread-safe. */
@NullMarked
final class LogDirectory {
    /** Holds the first index of a running truncation, whose steps leave a log that looks damaged. */
    private static final String TRUNCATION = "truncation";

    private final Path group;

    /** The open segment whose name is durable. Only Ratis's log thread uses it. */
    private @Nullable Path openSegment;

    private volatile boolean truncating;

    LogDirectory(Path group) {
        this.group = group;
    }

    /** Syncs the directories of the log and its base. They may be new, or a killed process may have left them unsynced. */
    void syncAll() throws IOException {
        for (String directory : List.of("current", "sm", ".", "..")) {
            Durable.sync(group.resolve(directory));
        }
    }

    /** Syncs the directory if Ratis has started another segment. Called before each sync of the log. */
    void syncNewSegment() throws IOException {
        if (openSegment == null || !Files.exists(openSegment)) {
            Durable.sync(group.resolve("current"));
            openSegment = SegmentFile.list(group).getLast().path();
        }
    }

    /** Runs an operation that may remove the entries from an index on, and waits until that is durable. */
    <T> T truncate(long index, CheckedSupplier<T, IOException> operation) throws IOException {
        CheckedFile.replace(group.resolve(TRUNCATION), Long.toString(index));
        truncating = true;
        try {
            T result = operation.get();
            syncShortened(index);
            endTruncation(group);
            return result;
        } finally {
            truncating = false;
        }
    }

    /** Whether the flush index may still count entries that have been removed. */
    boolean isTruncating() {
        return truncating;
    }

    private void syncShortened(long index) throws IOException {
        for (SegmentFile segment : SegmentFile.list(group)) {
            if (segment.last().equals(OptionalLong.of(index - 1))) {
                Durable.sync(segment.path());
            }
        }
    }

    private static void endTruncation(Path group) throws IOException {
        Durable.sync(group.resolve("current"));
        Files.delete(group.resolve(TRUNCATION));
        Durable.sync(group);
    }

    /**
     * Removes the gap, or renames the shortened segment, that a crash during a truncation has left. Idempotent.
     *
     * @param appliedIndex a marker up to this index is left over from a request that failed, and is ignored
     */
    static void recoverTruncation(Path group, long appliedIndex) throws IOException {
        Path marker = group.resolve(TRUNCATION);
        if (Files.notExists(marker)) {
            return;
        }
        long index = CheckedFile.read(marker).map(Long::parseLong).orElse(appliedIndex);
        if (index > appliedIndex) {
            repairFrom(group, index);
        }
        endTruncation(group);
    }

    private static void repairFrom(Path group, long index) throws IOException {
        long next = index;
        for (SegmentFile segment : SegmentFile.list(group)) {
            long last = segment.last().orElse(Long.MAX_VALUE - 1);
            if (last < index) {
                continue;
            }
            if (segment.first() >= index && segment.first() != next) {
                Files.delete(segment.path());
            } else if (segment.last().isPresent() && segment.scan().lastIndex() == index - 1) {
                Path shortened = segment.path().resolveSibling("log_" + segment.first() + "-" + (index - 1));
                Files.move(segment.path(), shortened, StandardCopyOption.ATOMIC_MOVE);
            } else {
                next = last + 1;
            }
        }
    }
}
