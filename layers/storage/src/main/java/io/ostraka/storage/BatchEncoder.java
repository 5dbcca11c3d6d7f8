package io.ostraka.storage;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;

/** Hands a batch to RocksDB through direct buffers, which saves copies in the JNI layer. Not thread-safe. */
@NullMarked
final class BatchEncoder {

    private static final int KEY_BYTES = 4 << 10;
    private static final int VALUE_BYTES = 1 << 20;
    private static final EnumSet<Family> UNSORTED = EnumSet.complementOf(EnumSet.of(Family.INDEX, Family.UNDO));

    private record Buffers(ByteBuffer key, ByteBuffer value) {}

    private @Nullable Buffers buffers;

    WriteBatch encode(Batch batch, Function<Family, ColumnFamilyHandle> handles) throws RocksDBException {

        WriteBatch encoded = new WriteBatch(Math.toIntExact(batch.sizeBytes()));
        try {
            for (Family family : UNSORTED) {
                add(encoded, handles.apply(family), batch.writes(family));
            }
            add(encoded, handles.apply(Family.INDEX), batch.sortedWrites(Family.INDEX));
            add(encoded, handles.apply(Family.UNDO), batch.sortedWrites(Family.UNDO));
            return encoded;
        } catch (RocksDBException | RuntimeException | Error e) {
            encoded.close();
            throw e;
        }
    }

    private void add(WriteBatch encoded, ColumnFamilyHandle family, List<Batch.Write> writes) throws RocksDBException {
        for (Batch.Write write : writes) {
            switch (write.kind()) {
                case PUT -> put(encoded, family, write);
                case DELETE -> encoded.delete(family, write.key());
                case DELETE_IN_RUN -> {
                    if (write.size() > 0) {
                        encoded.deleteRange(family, write.key(), write.value());
                    }
                }
                case DELETE_RANGE -> encoded.deleteRange(family, write.key(), write.value());
            }
        }
    }

    private void put(WriteBatch encoded, ColumnFamilyHandle family, Batch.Write write) throws RocksDBException {
        if (write.key().length > KEY_BYTES || write.size() > VALUE_BYTES) {
            encoded.put(
                    family,
                    write.key(),
                    Arrays.copyOfRange(write.value(), write.offset(), write.offset() + write.size()));
            return;
        }
        if (buffers == null) {
            buffers = new Buffers(ByteBuffer.allocateDirect(KEY_BYTES), ByteBuffer.allocateDirect(VALUE_BYTES));
        }
        encoded.put(
                family,
                buffers.key().clear().put(write.key()).flip(),
                buffers.value()
                        .clear()
                        .put(write.value(), write.offset(), write.size())
                        .flip());
    }
}
