package io.ostraka.storage;

import io.ostraka.core.file.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.DBOptions;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/** Removes data from a checkpoint that nothing has opened yet. The table files that stay are unchanged. */
@NullMarked
public final class CheckpointTrimmer {
    private CheckpointTrimmer() {}

    /** Drops a family with its files. Opening the checkpoint as a store creates it again, empty. */
    public static void drop(Path checkpoint, Family dropped) throws IOException {
        try (DBOptions options = new DBOptions()
                        .setMaxOpenFiles(32)
                        .setSkipStatsUpdateOnDbOpen(true)
                        .setInfoLogLevel(InfoLogLevel.WARN_LEVEL);
                ColumnFamilyOptions tables = new ColumnFamilyOptions()
                        .setDisableAutoCompactions(true)
                        .setCompressionType(CompressionType.LZ4_COMPRESSION)
                        .setTableFormatConfig(
                                new BlockBasedTableConfig().setFormatVersion(StoreHandles.TABLE_FORMAT))) {
            List<ColumnFamilyDescriptor> families = new ArrayList<>();
            families.add(new ColumnFamilyDescriptor(RocksDB.DEFAULT_COLUMN_FAMILY, tables));
            EnumSet.complementOf(EnumSet.of(dropped))
                    .forEach(kept -> families.add(new ColumnFamilyDescriptor(kept.label(), tables)));
            families.add(new ColumnFamilyDescriptor(dropped.label(), tables));
            List<ColumnFamilyHandle> handles = new ArrayList<>();
            try (RocksDB database = RocksDB.open(options, checkpoint.toString(), families, handles)) {
                try {
                    database.dropColumnFamily(handles.getLast());
                } finally {
                    handles.forEach(ColumnFamilyHandle::close);
                }
                database.closeE();
            }
        } catch (RocksDBException e) {
            throw new IOException(e.getMessage(), e);
        }
        for (Path file : Directories.list(checkpoint, "LOCK|LOG.*|IDENTITY")) {
            Files.delete(file);
        }
    }
}
