package io.ostraka.storage;

import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.rocksdb.ColumnFamilyMetaData;
import org.rocksdb.SstFileMetaData;

/**
 * Frees the deleted data of a key range, a few files at a time, and leaves the other files alone. The first pass moves
 * tombstones down to the last level. The second rewrites the files there that still have some, because a snapshot was open
 * when they were written or because RocksDB moved them unread. Not thread-safe.
 */
@NullMarked
public final class RangeSweep {
    /** The obsolete data that a range holds. */
    public enum Target {
        DELETED_KEYS,
        /** Overwritten versions too, which leave no tombstones. */
        OLD_VERSIONS,
        WHOLE_RANGE
    }

    private static final int FILES_EXAMINED = 64;

    private final Engine engine;
    private final TableListing tables;
    private final byte[] from;
    private final byte[] to;
    private final Target target;
    private final long maxOutputBytes;
    private final long sequence;
    private long listVersion;
    private byte[] position;
    private boolean lastLevel;

    /**
     * Prepares to free what is obsolete now. Before the first step, older snapshots must close and the store must be flushed.
     *
     * @param maxOutputBytes an upper bound on the live data of the whole family
     */
    public RangeSweep(Engine engine, TableListing tables, byte[] from, byte[] to, Target target, long maxOutputBytes) {
        this.engine = engine;
        this.tables = tables;
        this.from = from;
        this.to = to;
        this.target = target;
        this.maxOutputBytes = maxOutputBytes;
        sequence = engine.withStore(
                "read the sequence number", store -> store.database().getLatestSequenceNumber());
        position = from;
    }

    public boolean isDone() {
        return lastLevel && passHasEnded();
    }

    private boolean passHasEnded() {
        return Arrays.compareUnsigned(position, to) >= 0;
    }

    /** Takes a step, or returns false if it must wait for a list of files. Can be repeated after OutOfDiskSpace. */
    public boolean step() {
        if (listVersion == 0) {
            listVersion = tables.invalidate();
            return true; // Sweeps that take turns then share one list.
        }
        Optional<ColumnFamilyMetaData> files = tables.get(listVersion);
        if (files.isEmpty()) {
            return false;
        }
        if (lastLevel) {
            rewriteNext(files.get());
        } else {
            moveDownNext(files.get());
        }
        return true;
    }

    private void moveDownNext(ColumnFamilyMetaData files) {
        CompactionStep step = plan(files, position, to);
        if (files.levels().stream()
                .limit(files.levels().size() - 1L)
                .flatMap(level -> CompactionStep.overlapping(level, position, step.end()).stream())
                .anyMatch(this::isCandidate)) {
            compact(position, step);
        }
        position = step.end();
        if (passHasEnded()) {
            lastLevel = true;
            position = from;
            listVersion = 0;
        }
    }

    private void rewriteNext(ColumnFamilyMetaData files) {
        List<SstFileMetaData> remaining =
                CompactionStep.overlapping(files.levels().getLast(), position, to);
        for (SstFileMetaData file : remaining.subList(0, Math.min(FILES_EXAMINED, remaining.size()))) {
            byte[] start = Keys.precedes(position, file.smallestKey(), false) ? file.smallestKey() : position;
            byte[] end = Keys.precedes(file.largestKey(), to, false) ? file.largestKey() : to;
            boolean rewrite = isCandidate(file) && tables.exists(file);
            if (rewrite) {
                compact(start, plan(files, start, end));
            }
            position = Arrays.copyOf(end, end.length + 1);
            if (rewrite) {
                return;
            }
        }
        if (remaining.size() <= FILES_EXAMINED) {
            position = to;
        }
    }

    /** Whether a file can hold something from before this sweep. */
    boolean mayPrecede(SstFileMetaData file) {
        return file.smallestSeqno() <= sequence;
    }

    /** RocksDB sets sequence numbers to 0 once nothing older remains. */
    private boolean isCandidate(SstFileMetaData file) {
        return file.largestSeqno() > 0
                && mayPrecede(file)
                && (target == Target.OLD_VERSIONS || tables.mayHaveTombstones(file));
    }

    private CompactionStep plan(ColumnFamilyMetaData files, byte[] start, byte[] end) {
        CompactionStep step = CompactionStep.plan(files, start, end, 0, target == Target.WHOLE_RANGE);
        return new CompactionStep(step.end(), Math.min(step.outputBytes(), maxOutputBytes), lastLevel);
    }

    private void compact(byte[] start, CompactionStep step) {
        var _ = tables.invalidate();
        engine.files().compact(tables.family(), start, step, engine.files().freeBytes(), () -> {});
    }
}
