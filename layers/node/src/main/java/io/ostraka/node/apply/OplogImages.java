package io.ostraka.node.apply;

import io.ostraka.core.bson.BsonDelta;
import io.ostraka.node.change.Change;
import io.ostraka.node.change.OplogRow;
import io.ostraka.node.change.PostImage;
import io.ostraka.storage.Batch;
import io.ostraka.storage.Family;
import io.ostraka.storage.Keys;
import io.ostraka.storage.RecordStore;
import io.ostraka.storage.Rows;
import io.ostraka.storage.StoreSnapshot;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Stores the base images from which oplog entries describe large updated documents. Each entry is a delta from one image, so
 * no other write has to know of them. An image is deleted with the last entry that uses it. Single-use.
 */
@NullMarked
public final class OplogImages {
    /** For a smaller document, reading an image costs more than writing the document again. */
    private static final int MIN_BYTES = 16 << 10;

    /** An image keeps overwritten values, which {@code deletedDataRetention} must be able to expire. */
    private static final int MAX_REUSE_SECONDS = 1_800;

    // The kinds of rows. Their keys follow those of all oplog entries.
    private static final int BY_RECORD = 0;
    private static final int BY_LAST_USE = 1;
    private static final int IMAGE = 2;
    private static final int ID_BYTES = Long.BYTES + Integer.BYTES;

    /** A record's newest image, and the total size of the deltas from it. */
    @SuppressWarnings("ArrayRecordComponent")
    private record Usage(byte[] imageId, long lastUse, int deltaBytes) {
        static Usage decode(byte[] stored) {
            return new Usage(
                    Arrays.copyOf(stored, ID_BYTES),
                    Keys.getLong(stored, ID_BYTES),
                    Keys.getInt(stored, ID_BYTES + Long.BYTES));
        }

        byte[] encode() {
            return ByteBuffer.allocate(ID_BYTES + Long.BYTES + Integer.BYTES)
                    .put(imageId)
                    .putLong(lastUse)
                    .putInt(deltaBytes)
                    .array();
        }
    }

    private final Batch batch;
    private final StoreSnapshot store;
    private long addedBytes;

    OplogImages(Batch batch, StoreSnapshot store) {
        this.batch = batch;
        this.store = store;
    }

    /** Returns the stored form of an updated document for the entry at a time and number. */
    PostImage encode(Change.PutRecord put, long time, int number) {
        if (put.document().size() < MIN_BYTES) {
            return new PostImage.Whole(put.document());
        }
        byte[] document = put.document().toByteArray();
        byte[] record = new RecordStore(put.collection()).key(put.id());
        Usage usage = usage(record);
        if (usage != null && (time >>> 32) - (Keys.getLong(usage.imageId(), 0) >>> 32) < MAX_REUSE_SECONDS) {
            byte[] image = image(usage.imageId());
            // Deltas grow as the document drifts from its image. A new image at most doubles what they have cost.
            Optional<byte[]> delta = BsonDelta.between(image, document)
                    .filter(bytes -> usage.deltaBytes() + bytes.length <= document.length);
            if (delta.isPresent()) {
                batch.delete(Family.OPLOG, lastUseKey(usage.lastUse(), usage.imageId()));
                return use(
                        record,
                        new Usage(usage.imageId(), time, usage.deltaBytes() + delta.get().length),
                        image.length,
                        delta.get());
            }
        }
        byte[] id = OplogRow.key(time, number);
        batch.put(Family.OPLOG, key(IMAGE, id), document);
        addedBytes += document.length;
        return use(record, new Usage(id, time, 0), document.length, BsonDelta.identity(document.length));
    }

    private PostImage use(byte[] record, Usage usage, int imageBytes, byte[] delta) {
        batch.put(Family.OPLOG, key(BY_RECORD, record), usage.encode());
        batch.put(Family.OPLOG, lastUseKey(usage.lastUse(), usage.imageId()), concat(Keys.ofInt(imageBytes), record));
        return new PostImage.Delta(usage.imageId(), delta, this::image);
    }

    private @Nullable Usage usage(byte[] record) {
        byte[] stored = batch.get(store, Family.OPLOG, key(BY_RECORD, record));
        return stored == null ? null : Usage.decode(stored);
    }

    private byte[] image(byte[] id) {
        return Objects.requireNonNull(batch.get(store, Family.OPLOG, key(IMAGE, id)), "the base image");
    }

    /** Returns the size of the images that this batch has added. */
    long addedBytes() {
        return addedBytes;
    }

    /** Deletes the images that only entries before a time use, and returns their size. */
    long truncate(long below) {
        long bytes = 0;
        try (Rows unused = store.rows(Family.OPLOG, lastUseKey(0), lastUseKey(below))) {
            for (boolean found = unused.first(); found; found = unused.next()) {
                byte[] key = unused.key();
                // An earlier proposal of this batch can have used or deleted the image.
                byte[] value = batch.get(store, Family.OPLOG, key);
                if (value != null) {
                    batch.delete(Family.OPLOG, key);
                    delete(
                            Arrays.copyOfRange(key, key.length - ID_BYTES, key.length),
                            Arrays.copyOfRange(value, Integer.BYTES, value.length));
                    bytes += Keys.getInt(value, 0);
                }
            }
        }
        return bytes;
    }

    private void delete(byte[] id, byte[] record) {
        batch.delete(Family.OPLOG, key(IMAGE, id));
        Usage usage = usage(record);
        if (usage != null && Arrays.equals(usage.imageId(), id)) {
            batch.delete(Family.OPLOG, key(BY_RECORD, record));
        }
    }

    /** Whether a later entry is known to update the same large document. It reads neither the document nor the oplog. */
    public static boolean isSuperseded(StoreSnapshot store, int collection, OplogRow entry) {
        if (!(entry.postImage().orElse(null) instanceof PostImage.Delta)) {
            return false;
        }
        byte[] record =
                new RecordStore(collection).key(entry.header().recordId().orElseThrow());
        byte[] usage = store.stored(Family.OPLOG, key(BY_RECORD, record));
        return usage != null && Usage.decode(usage).lastUse() > entry.time();
    }

    /** Returns the cluster time of the oldest image, or -1 if there is none. */
    public static long oldest(StoreSnapshot store) {
        try (Rows images = store.rows(Family.OPLOG, key(IMAGE), key(IMAGE + 1))) {
            return images.first() ? Keys.getLong(images.key(), key(IMAGE).length) : -1;
        }
    }

    public static byte[] read(StoreSnapshot store, byte[] id) {
        return Objects.requireNonNull(store.stored(Family.OPLOG, key(IMAGE, id)), "the base image");
    }

    /** Adds up the images that a truncation would delete. Not thread-safe. */
    public static final class Released implements AutoCloseable {
        private final Rows rows;
        private boolean found;
        private long bytes;

        public Released(StoreSnapshot store) {
            rows = store.rows(Family.OPLOG, lastUseKey(0), key(IMAGE));
            found = rows.first();
        }

        /** Returns the size of the images that only entries before a time use. The times of successive calls must ascend. */
        public long bytesBefore(long time) {
            for (; found && Arrays.compareUnsigned(rows.key(), lastUseKey(time)) < 0; found = rows.next()) {
                bytes += Keys.getInt(rows.value(), 0);
            }
            return bytes;
        }

        @Override
        public void close() {
            rows.close();
        }
    }

    private static byte[] lastUseKey(long time, byte... id) {
        return key(
                BY_LAST_USE,
                ByteBuffer.allocate(Long.BYTES + id.length)
                        .putLong(time)
                        .put(id)
                        .array());
    }

    /** Returns the key of a row. Without a suffix, kinds 0 and -1 enclose all rows. */
    public static byte[] key(int kind, byte... suffix) {
        return concat(OplogRow.key(-1, kind), suffix);
    }

    private static byte[] concat(byte[] first, byte[] second) {
        return ByteBuffer.allocate(first.length + second.length)
                .put(first)
                .put(second)
                .array();
    }
}
