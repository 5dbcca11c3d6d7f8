package io.ostraka.node.apply;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.memory.HeapShare;
import io.ostraka.storage.Batch;
import io.ostraka.storage.Family;
import io.ostraka.storage.Layer;
import io.ostraka.storage.StoredKey;
import io.ostraka.storage.undo.UndoRecords;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Adds the undo records of one batch: one for each key and cluster time. Single-use. */
@NullMarked
final class UndoWriter {
    /** A small proposal can delete large documents. Beyond this size, the history ends instead of the process. */
    private static final long MAX_BYTES = Math.max(32 << 20, HeapShare.UNDO_RECORDS.bytes());

    /** This much is written without measuring the free disk space. */
    private static final long MIN_BYTES = 4 << 10;

    private record Version(Family family, StoredKey key, long time) {}

    @SuppressWarnings("ArrayRecordComponent")
    private record Values(
            byte @Nullable [] before, @Nullable RawDocument after) {}

    private final Batch batch;
    private final History history;
    private final LongSupplier diskRoom;
    private final long bucket;
    private final Map<Version, Values> pending = new LinkedHashMap<>();
    private long limit = MIN_BYTES;
    private long pendingBytes;
    private long writtenBytes;
    private boolean overflowed;

    UndoWriter(Batch batch, History history, LongSupplier diskRoom, long previousTime) {
        this.batch = batch;
        this.history = history;
        this.diskRoom = diskRoom;
        bucket = history.bucketAfter(previousTime, batch);
    }

    /** Records a write. If the new value is a document, {@code after} lets the old one be stored as a delta. */
    void add(Family family, StoredKey key, long time, Layer.Below before, @Nullable RawDocument after) {
        if (overflowed) {
            return;
        }
        Version version = new Version(family, key, time);
        Values earlier = pending.get(version);
        byte[] value = earlier == null ? before.value() : earlier.before();
        pending.put(version, new Values(value, after));
        pendingBytes += earlier == null && value != null ? value.length : 0;
        if (!fits(pendingBytes + writtenBytes)) {
            overflowed = true;
            pending.clear();
        }
    }

    private boolean fits(long bytes) {
        if (bytes > limit) {
            limit = Math.min(MAX_BYTES, diskRoom.getAsLong());
        }
        return bytes <= limit;
    }

    /** Encodes the writes so far. No later write may have the key and time of one of them. */
    void flush() {
        pending.forEach((version, values) -> writtenBytes += UndoRecords.put(
                batch,
                bucket,
                version.family(),
                version.key().bytes(),
                version.time(),
                values.before(),
                values.before() == null || values.after() == null
                        ? null
                        : values.after().toByteArray()));
        pending.clear();
        pendingBytes = 0;
    }

    void finish() {
        flush(); // The history starts with the store's first write.
        if (overflowed || bucket == 0 || !history.admit(writtenBytes)) {
            history.discard(batch);
        }
    }
}
