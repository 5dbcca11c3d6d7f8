package io.ostraka.storage;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.DBOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/** Reads from a checkpoint without changing it. */
@NullMarked
public final class CheckpointReader {
    private CheckpointReader() {}

    /** Returns a value of {@link Family#META}. */
    public static Optional<byte[]> metadata(Path checkpoint, byte[] key) {
        List<ColumnFamilyHandle> handles = new ArrayList<>();
        try (DBOptions options = new DBOptions().setMaxOpenFiles(32).setSkipStatsUpdateOnDbOpen(true);
                ColumnFamilyOptions tables = new ColumnFamilyOptions();
                RocksDB database = RocksDB.openReadOnly(
                        options,
                        checkpoint.toString(),
                        List.of(
                                new ColumnFamilyDescriptor(RocksDB.DEFAULT_COLUMN_FAMILY, tables),
                                new ColumnFamilyDescriptor(Family.META.label(), tables)),
                        handles)) {
            try {
                return Optional.ofNullable(database.get(handles.getLast(), key));
            } finally {
                handles.forEach(ColumnFamilyHandle::close);
            }
        } catch (RocksDBException e) {
            throw new StorageFailure("Cannot read the checkpoint " + checkpoint, e);
        }
    }
}
