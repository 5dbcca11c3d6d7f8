package io.ostraka.storage;

import java.nio.ByteBuffer;
import java.util.Arrays;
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

    private record Buffers(ByteBuffer key, ByteBuffer value) {}

    private @Nullable Buffers buffers;

    WriteBatch encode(Batch batch, Function<Family, ColumnFamilyHandle> handles) throws RocksDBException {
        batch.sortScatteredWrites();
        WriteBatch encoded = new WriteBatch(Math.toIntExact(batch.sizeBytes()));
        try {
            for (Family family : Family.values()) {
                ColumnFamilyHandle handle = handles.apply(family);
                for (Batch.Write write : batch.writes(family)) {
                    switch (write.kind()) {
                        case PUT -> put(encoded, handle, write);
                        case DELETE -> encoded.delete(handle, write.key());
                        case DELETE_RANGE -> encoded.deleteRange(handle, write.key(), write.value());
                    }
                }
            }
            return encoded;
        } catch (RocksDBException | RuntimeException | Error e) {
            encoded.close();
            throw e;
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
