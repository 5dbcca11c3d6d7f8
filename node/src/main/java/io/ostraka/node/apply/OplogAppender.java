package io.ostraka.node.apply;

import static java.util.Objects.requireNonNull;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.RecordId;
import io.ostraka.node.change.Change;
import io.ostraka.node.change.OplogReference;
import io.ostraka.node.change.OplogRow;
import io.ostraka.node.change.OplogRun;
import io.ostraka.storage.Batch;
import io.ostraka.storage.Family;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Writes the oplog entries of one proposal to a batch, in order. Single-use. */
@NullMarked
final class OplogAppender {

    /** An inserted document of this size is stored once, in its record. */
    private static final int MIN_REFERENCED_BYTES = 32 << 10;

    private final Batch batch;
    private final long term;
    private final long time;
    private @Nullable OplogRun run;
    private int entries;
    private long bytes;

    OplogAppender(Batch batch, long term, long time) {
        this.batch = batch;
        this.term = term;
        this.time = time;
    }

    void add(Change.Row row, Optional<RawDocument> after) {
        endRun();
        entries++;
        byte[] stored = OplogRow.encode(term, row.header(), after, row.before());
        put(stored, stored.length);
    }

    void add(Change.DocumentRow row, Optional<RawDocument> after) {
        if (run == null || !run.tryAdd(row, after)) {
            endRun();
            run = new OplogRun(term, row, after);
        }
        entries++;
    }

    /** Whether the entry of a write that put {@code record} should refer to it instead of repeating its document. */
    static boolean isWorthReferring(Change.DocumentRow row, Change.@Nullable PutRecord record) {
        return record != null
                && record.document().size() >= MIN_REFERENCED_BYTES
                && record.id().toByteArray().length == RecordId.NUMBER_SIZE
                && row.update().isEmpty()
                && row.before().isEmpty()
                && OplogRow.Kind.INSERT
                        .letter()
                        .equals(requireNonNull(row.shared().find("op")).string());
    }

    void addReference(Change.DocumentRow row, Change.PutRecord record, ReferencedRecords referenced) {
        endRun();
        byte[] key = Applier.oplogKey(time, entries++);
        byte[] reference = OplogReference.encode(term, row, record);
        batch.put(Family.OPLOG, key, reference);
        referenced.add(key, reference, record);
        bytes += OplogReference.expandedSize(reference);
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
        batch.put(Family.OPLOG, Applier.oplogKey(time, entries - 1), stored, 0, size);
        bytes += size;
    }
}
