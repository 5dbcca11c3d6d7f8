package io.ostraka.storage;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;

/**
 * Hands a batch of mostly large values to RocksDB, write by write. That copies a value twice, where {@link Batch#encode}
 * and RocksDB's JNI layer copy it four times. Not thread-safe.
 */
@NullMarked
final class LargeValueEncoder {

    private static final int LARGE_BYTES = 8 << 10;
    private static final int BUFFER_BYTES = 1 << 20;

    private @Nullable ByteBuffer buffer;

    static boolean suits(Batch batch) {
        return batch.sizeBytes() / LARGE_BYTES > batch.count();
    }

    WriteBatch encode(Batch batch, Function<Family, ColumnFamilyHandle> handles) throws RocksDBException {
        WriteBatch encoded = new WriteBatch(Math.toIntExact(batch.sizeBytes()));
        try {
            for (Family family : Family.values()) {
                for (Batch.Write write : batch.writes(family)) {
                    switch (write.kind()) {
                        case PUT -> put(encoded, handles.apply(family), write);
                        case DELETE -> encoded.delete(handles.apply(family), write.key());
                        case DELETE_RANGE -> encoded.deleteRange(handles.apply(family), write.key(), write.value());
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
        int keyBytes = write.key().length;
        if (write.size() < LARGE_BYTES || write.size() > BUFFER_BYTES - keyBytes) {
            encoded.put(
                    family,
                    write.key(),
                    Arrays.copyOfRange(write.value(), write.offset(), write.offset() + write.size()));
            return;
        }
        if (buffer == null) {
            buffer = ByteBuffer.allocateDirect(BUFFER_BYTES);
        }
        buffer.put(0, write.key()).put(keyBytes, write.value(), write.offset(), write.size());
        encoded.put(family, buffer.slice(0, keyBytes), buffer.slice(keyBytes, write.size()));
    }
}
