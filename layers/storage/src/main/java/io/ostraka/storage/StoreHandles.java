package io.ostraka.storage;

import io.ostraka.storage.files.StoreIntegrity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import org.jspecify.annotations.NullMarked;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.DBOptions;
import org.rocksdb.IndexType;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.TablePropertiesCollectorFactory;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/** The native handles of an open RocksDB database, and the options it is opened with. */
@NullMarked
record StoreHandles(
        RocksDB database,
        Map<Family, ColumnFamilyHandle> handles,
        List<ColumnFamilyHandle> allHandles,
        List<AutoCloseable> options,
        RecordCache cache,
        Map<Family, EmptyRanges> emptyRanges,
        IndexCompaction indexCompaction,
        CompactionGuard compactionGuard,
        BatchEncoder encoder) {
    /** Pinned because checkpoints are sent to members that may run an older RocksDB. */
    static final int TABLE_FORMAT = 6;

    static final long MAX_COMPACTION_BYTES = 1L << 30;

    /** Writes a batch and returns its last sequence number. Serialized, so that the caches know the first in advance. */
    synchronized long write(WriteOptions how, Batch batch, Runnable awaitDurable) throws RocksDBException {
        boolean written = false;
        try (WriteBatch encoded = encoder.encode(batch, this::handle)) {
            awaitDurable.run();
            long sequence = database.getLatestSequenceNumber() + 1;
            cache.beforeWrite(batch, sequence);
            emptyRanges.forEach((family, ranges) -> ranges.beforeWrite(batch.writes(family), sequence));
            database.write(how, encoded);
            written = true;
            indexCompaction.wrote(batch.writes(Family.INDEX).size());
            return database.getLatestSequenceNumber();
        } finally {
            if (!written) {
                cache.disable();
            }
        }
    }

    ColumnFamilyHandle handle(Family family) {
        return Objects.requireNonNull(handles.get(family));
    }

    long largestFamilyBytes() throws RocksDBException {
        long largest = 0;
        for (ColumnFamilyHandle family : handles.values()) {
            largest = Math.max(largest, database.getLongProperty(family, "rocksdb.live-sst-files-size"));
        }
        return largest;
    }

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

        for (Family family : Family.values()) {
            families.add(new ColumnFamilyDescriptor(family.label(), familyOptions(family, resources, options)));
        }
        List<ColumnFamilyHandle> all = new ArrayList<>();
        try {
            Files.createDirectories(folder);
            StoreIntegrity.check(folder);
            CompactionGuard guard = new CompactionGuard(folder, limits);
            families.forEach(family -> family.getOptions().setDisableAutoCompactions(guard.isPaused()));
            RocksDB store = RocksDB.open(databaseOptions, folder.toString(), families, all);
            Map<Family, ColumnFamilyHandle> handles = new EnumMap<>(Family.class);
            for (Family family : Family.values()) {
                handles.put(family, all.get(handles.size()));
            }
            try {
                StoreIntegrity.verifyTables(folder, store, limits.verifyBytes());
                StoreIntegrity.recordOpen(folder, store);
            } catch (RocksDBException | IOException e) {
                all.forEach(ColumnFamilyHandle::close);
                store.close();
                throw e;
            }

            return new StoreHandles(
                    store,
                    handles,
                    all,
                    options,
                    resources.newRecordCache(),
                    new EnumMap<>(Map.of(Family.RECORDS, new EmptyRanges(), Family.INDEX, new EmptyRanges())),
                    new IndexCompaction(),
                    guard,
                    new BatchEncoder());
        } catch (RocksDBException | IOException e) {
            closeAll(options);
            throw new StorageFailure(
                    "the database in " + folder + " cannot be opened", StoreIntegrity.nameDamagedTable(folder, e));
        }
    }

    private static DBOptions databaseOptions(StorageResources resources, StorageLimits limits) {
        return new DBOptions()
                .setCreateIfMissing(true)
                .setCreateMissingColumnFamilies(true)
                .setAtomicFlush(true)
                // A compaction would claim about 70 MB for each output file, however little it writes.
                .setAllowFAllocate(false)
                .setAllowConcurrentMemtableWrite(false)
                .setWriteBufferManager(resources.writeBuffers())
                .setMaxBackgroundJobs(limits.backgroundJobs())
                .setMaxTotalWalSize(limits.journalBytes())
                .setMaxOpenFiles(resources.maxOpenFiles())
                // Each partition rounds its capacity up, so a small cache must have few.
                .setTableCacheNumshardbits(resources.maxOpenFiles() < 256 ? 1 : 6)
                // The disk starts writing a large batch while the rest of it is still being checksummed.
                .setWalBytesPerSync(256 << 10)
                .setInfoLogLevel(InfoLogLevel.WARN_LEVEL)
                .setKeepLogFileNum(2)
                .setStatsDumpPeriodSec(0)
                .setStatsPersistPeriodSec(0);
    }

    private static ColumnFamilyOptions familyOptions(
            Family family, StorageResources resources, List<AutoCloseable> options) {
        BlockBasedTableConfig table = new BlockBasedTableConfig()
                .setFormatVersion(TABLE_FORMAT)
                .setBlockCache(resources.cache())
                .setCacheIndexAndFilterBlocks(true)
                .setCacheIndexAndFilterBlocksWithHighPriority(true)
                .setPinL0FilterAndIndexBlocksInCache(true)
                // A large store's indexes and filters exceed the cache, so a read must load only a part of them.
                .setIndexType(IndexType.kTwoLevelIndexSearch)
                .setPartitionFilters(true)
                .setPinTopLevelIndexAndFilter(true)
                .setBlockSize(family == Family.OPLOG ? 32 << 10 : 8 << 10);
        // Indexes and the oplog are read by seeks, which do not use a filter.
        if (family == Family.RECORDS || family == Family.META) {
            table.setFilterPolicy(resources.filter());
        }
        try (ColumnFamilyOptions parsed = parsedOptions();
                DBOptions defaults = new DBOptions();
                Options base = new Options(defaults, parsed);
                var deletions =
                        TablePropertiesCollectorFactory.NewCompactOnDeletionCollectorFactory(50_000, 45_000, 0)) {
            base.setTablePropertiesCollectorFactory(List.of(deletions));
            ColumnFamilyOptions result = new ColumnFamilyOptions(base)
                    .setTableFormatConfig(table)
                    .setWriteBufferSize(resources.limits().memtableBytes())
                    .setMaxWriteBufferNumber(3)
                    .setMaxCompactionBytes(MAX_COMPACTION_BYTES)
                    // Each index seek visits every level 0 file, while record reads have a cache and a filter.
                    .setLevel0FileNumCompactionTrigger(
                            family == Family.INDEX || family == Family.META ? IndexCompaction.LEVEL_0_FILES : 12)
                    .setLevel0SlowdownWritesTrigger(2 * IndexCompaction.BULK_LEVEL_0_FILES)
                    .setLevel0StopWritesTrigger(3 * IndexCompaction.BULK_LEVEL_0_FILES)
                    .setCompressionType(CompressionType.LZ4_COMPRESSION)
                    .setLevelCompactionDynamicLevelBytes(true);
            options.add(result);
            return result;
        }
    }

    /** Returns the options that RocksDB's Java API accepts only as text. */
    private static ColumnFamilyOptions parsedOptions() {
        // By default RocksDB rewrites each bottommost file once no snapshot needs its sequence numbers. Snapshots are
        // short, so that frees little, and an incremental backup would copy the file again.
        Properties text = new Properties();
        text.setProperty("bottommost_file_compaction_delay", Integer.toString(Integer.MAX_VALUE));
        return Objects.requireNonNull(ColumnFamilyOptions.getColumnFamilyOptionsFromProps(text));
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
