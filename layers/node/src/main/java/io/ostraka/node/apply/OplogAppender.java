package io.ostraka.node.apply;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.node.change.Change;
import io.ostraka.node.change.OplogRow;
import io.ostraka.node.change.OplogRun;
import io.ostraka.node.change.PostImage;
import io.ostraka.storage.Batch;
import io.ostraka.storage.Family;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Writes the oplog entries of one proposal to a batch, in order. Single-use. */
@NullMarked
final class OplogAppender {

    private final Batch batch;
    private final long term;
    private final long time;
    private final int ticks;
    private @Nullable OplogRun run;
    private int entries;
    private final NavigableMap<Integer, Integer> steps = new TreeMap<>();
    private long bytes;

    OplogAppender(Batch batch, long term, long time, int ticks) {
        this.batch = batch;
        this.term = term;
        this.time = time;
        this.ticks = ticks;
    }

    void add(Change.Row row, Optional<RawDocument> after) {
        endRun();
        entries++;
        byte[] stored = OplogRow.encode(term, row.header(), after, row.before());
        put(stored, stored.length);
    }

    void add(Change.DocumentRow row, Optional<RawDocument> after) {
        addToRun(row, after.map(PostImage.Whole::new));
    }

    /** Adds an update that the log carried as a patch. */
    void addPatched(Change.DocumentRow row, Change.PutRecord after, OplogImages images) {
        long before = images.addedBytes();
        addToRun(row, Optional.of(images.encode(after, time, entries)));
        bytes += images.addedBytes() - before;
    }

    private void addToRun(Change.DocumentRow row, Optional<PostImage> after) {
        if (run == null || !run.tryAdd(row, after)) {
            endRun();
            run = new OplogRun(term, ticks, row, after);
        }
        entries++;
    }

    /** Starts the entries of a transaction's step. */
    void startStep(int step) {
        steps.put(entries, step);
    }

    /** Makes change streams report the entries at a commit time, if their steps are known. */
    void committedAt(long commitTime, LogTruncator truncator) {
        if (!steps.isEmpty()) {
            CommitIndex.add(batch, truncator, commitTime, time, steps, entries);
        }
    }

    /** Returns the size of the entries. */
    long finish() {
        endRun();
        return bytes;
    }

    private void endRun() {
        if (run != null) {
            put(run.array(), run.size());
            run = null;
        }
    }

    private void put(byte[] stored, int size) {
        batch.put(Family.OPLOG, OplogRow.key(time, entries - 1), stored, 0, size);
        bytes += size;
    }
}
