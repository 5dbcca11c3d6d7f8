package io.ostraka.storage;

import io.ostraka.core.file.Directories;
import io.ostraka.storage.files.StoreIntegrity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.DBOptions;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteOptions;

/** Removes data from a checkpoint that nothing has opened yet. The table files that stay are unchanged. */
@NullMarked
public final class CheckpointTrimmer {
    private CheckpointTrimmer() {}

    /** Removes the undo records, and the oplog unless it is needed. Opening the store creates that family again, empty. */
    public static void trim(Path checkpoint, boolean keepOplog) throws IOException {
        StoreIntegrity.checkCopiedManifest(checkpoint);
        try (DBOptions options = new DBOptions()
                        .setMaxOpenFiles(32)
                        .setSkipStatsUpdateOnDbOpen(true)
                        .setInfoLogLevel(InfoLogLevel.WARN_LEVEL);
                ColumnFamilyOptions tables = new ColumnFamilyOptions()
                        .setDisableAutoCompactions(true)
                        .setCompressionType(CompressionType.LZ4_COMPRESSION)
                        .setTableFormatConfig(StoreOptions.compatibleTable())) {
            List<ColumnFamilyDescriptor> families = new ArrayList<>();
            Stream.of(Family.UNDO, Family.META, Family.RECORDS, Family.INDEX, Family.OPLOG)
                    .forEach(family -> families.add(new ColumnFamilyDescriptor(family.label(), tables)));
            List<ColumnFamilyHandle> handles = new ArrayList<>();
            try (RocksDB database = RocksDB.open(options, checkpoint.toString(), families, handles)) {
                try {
                    clear(database, handles.getFirst());
                    if (!keepOplog) {
                        database.dropColumnFamily(handles.getLast());
                    }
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

    /** RocksDB cannot drop its default family, and deletes files unread only below level 0. */
    private static void clear(RocksDB database, ColumnFamilyHandle undo) throws RocksDBException {
        byte[] from = Keys.ofInt(0);
        byte[] to = Keys.ofInt(-1);
        database.deleteFilesInRanges(undo, List.of(from, to), false);
        try (WriteOptions unlogged = new WriteOptions().setDisableWAL(true)) {
            database.deleteRange(undo, unlogged, from, to);
        }
        database.compactRange(undo);
    }
}
