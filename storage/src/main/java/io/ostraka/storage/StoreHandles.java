package io.ostraka.storage;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.DBOptions;
import org.rocksdb.IndexType;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/** The native handles of an open RocksDB database, and the options it is opened with. */
@NullMarked
record StoreHandles(
        RocksDB database,
        Map<Family, ColumnFamilyHandle> handles,
        List<ColumnFamilyHandle> allHandles,
        List<AutoCloseable> options) {
    /** Pinned because checkpoints are sent to members that may run an older RocksDB. */
    private static final int TABLE_FORMAT = 6;

    void close() throws RocksDBException {
        allHandles.forEach(ColumnFamilyHandle::close);
        try {
            database.closeE();
        } finally {
            closeAll(options);
        }
    }

    static StoreHandles open(Path folder, StorageResources resources) {
        StorageLimits limits = resources.limits();
        List<AutoCloseable> options = new ArrayList<>();
        DBOptions databaseOptions = databaseOptions(resources, limits);
        options.add(databaseOptions);
        List<ColumnFamilyDescriptor> families = new ArrayList<>();
        families.add(new ColumnFamilyDescriptor(RocksDB.DEFAULT_COLUMN_FAMILY, familyOptions(resources, options)));
        for (Family family : Family.values()) {
            families.add(new ColumnFamilyDescriptor(family.label(), familyOptions(resources, options)));
        }
        List<ColumnFamilyHandle> all = new ArrayList<>();
        try {
            Files.createDirectories(folder);
            StoreIntegrity.check(folder);
            RocksDB store = RocksDB.open(databaseOptions, folder.toString(), families, all);
            Map<Family, ColumnFamilyHandle> handles = new EnumMap<>(Family.class);
            for (Family family : Family.values()) {
                handles.put(family, all.get(handles.size() + 1));
            }
            try {
                StoreIntegrity.verifyTables(folder, store, limits.verifyBytes());
            } catch (RocksDBException | IOException e) {
                all.forEach(ColumnFamilyHandle::close);
                store.close();
                throw e;
            }
            StoreIntegrity.recordOpen(folder);
            return new StoreHandles(store, handles, all, options);
        } catch (RocksDBException | IOException e) {
            closeAll(options);
            throw new StorageFailure("the database in " + folder + " cannot be opened", e);
        }
    }

    private static DBOptions databaseOptions(StorageResources resources, StorageLimits limits) {
        return new DBOptions()
                .setCreateIfMissing(true)
                .setCreateMissingColumnFamilies(true)
                .setAtomicFlush(true)
                .setWriteBufferManager(resources.writeBuffers())
                .setMaxBackgroundJobs(limits.backgroundJobs())
                .setMaxTotalWalSize(limits.journalBytes())
                .setMaxOpenFiles(256)
                .setInfoLogLevel(InfoLogLevel.WARN_LEVEL)
                .setKeepLogFileNum(2)
                .setStatsDumpPeriodSec(0)
                .setStatsPersistPeriodSec(0);
    }

    private static ColumnFamilyOptions familyOptions(StorageResources resources, List<AutoCloseable> options) {
        BlockBasedTableConfig table = new BlockBasedTableConfig()
                .setFormatVersion(TABLE_FORMAT)
                .setBlockCache(resources.cache())
                .setFilterPolicy(resources.filter())
                .setCacheIndexAndFilterBlocks(true)
                .setPinL0FilterAndIndexBlocksInCache(true)
                .setIndexType(IndexType.kBinarySearch)
                .setBlockSize(16 << 10);
        ColumnFamilyOptions family = new ColumnFamilyOptions()
                .setTableFormatConfig(table)
                .setWriteBufferSize(resources.limits().memtableBytes())
                .setCompressionType(CompressionType.LZ4_COMPRESSION)
                .setLevelCompactionDynamicLevelBytes(true);
        options.add(family);
        return family;
    }

    private static void closeAll(List<AutoCloseable> options) {
        for (AutoCloseable option : options) {
            try {
                option.close();
            } catch (Exception e) {
                throw new StorageFailure("native options could not be freed", e);
            }
        }
    }
}
