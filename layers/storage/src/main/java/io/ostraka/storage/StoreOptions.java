package io.ostraka.storage;

import java.util.List;
import java.util.Objects;
import java.util.Properties;
import org.jspecify.annotations.NullMarked;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.DBOptions;
import org.rocksdb.IndexType;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.Options;
import org.rocksdb.Statistics;
import org.rocksdb.TablePropertiesCollectorFactory;

/** Builds the options that a store is opened with. The caller closes them. */
@NullMarked
final class StoreOptions {
    /** Every checkpoint copies the manifest. RocksDB raises this limit in proportion to the number of files. */
    static final long MANIFEST_BYTES = 4 << 20;

    /** Each range deletion makes the next read sort all those of its memtable, so a quiet member flushes after this many. */
    private static final int MAX_MEMTABLE_RANGE_DELETIONS = 1_000;

    private StoreOptions() {}

    static DBOptions database(StorageResources resources, Statistics statistics) {
        StorageLimits limits = resources.limits();
        // Otherwise every index iterator would have to opt out of the prefix filter, or miss keys.
        Properties text = new Properties();
        text.setProperty("prefix_seek_opt_in_only", "true");
        DBOptions options = Objects.requireNonNull(DBOptions.getDBOptionsFromProps(text));
        resources.rateLimiter().ifPresent(options::setRateLimiter);
        return options.setStatistics(statistics)
                .setCreateIfMissing(true)
                .setCreateMissingColumnFamilies(true)
                .setAtomicFlush(true)
                // A compaction would claim about 70 MB for each output file, however little it writes.
                .setAllowFAllocate(false)
                .setAllowConcurrentMemtableWrite(false)
                .setWriteBufferManager(resources.writeBuffers())
                .setMaxBackgroundJobs(limits.backgroundJobs())
                .setMaxSubcompactions((int) limits.option(RocksOption.MAX_SUBCOMPACTIONS))
                .setCompactionReadaheadSize(limits.option(RocksOption.COMPACTION_READAHEAD_SIZE))
                .setBytesPerSync(limits.option(RocksOption.BYTES_PER_SYNC))
                .setMaxManifestFileSize(MANIFEST_BYTES)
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

    /** Pins the table format, so that the previous release can read a checkpoint after an update of RocksDB. */
    static BlockBasedTableConfig compatibleTable() {
        return new BlockBasedTableConfig().setFormatVersion(StoreHandles.TABLE_FORMAT);
    }

    static ColumnFamilyOptions family(Family family, StorageResources resources) {
        StorageLimits limits = resources.limits();
        BlockBasedTableConfig table = compatibleTable()
                .setBlockCache(resources.cache())
                // A scan or compaction that bypasses the cache would read an uncached dictionary again for each block.
                // An open table of records therefore holds its own. Index and filter partitions still use the cache.
                .setCacheIndexAndFilterBlocks(family != Family.RECORDS)
                .setCacheIndexAndFilterBlocksWithHighPriority(true)
                .setPinL0FilterAndIndexBlocksInCache(true)
                // A large store's indexes and filters exceed the cache, so a read must load only a part of them.
                .setIndexType(IndexType.kTwoLevelIndexSearch)
                .setPartitionFilters(true)
                .setPinTopLevelIndexAndFilter(true)
                // Keys that differ only at their end enter the pinned top level whole, unless it is prefix-compressed.
                .setIndexBlockRestartInterval(16)
                .setBlockSize(
                        switch (family) {
                            case RECORDS -> limits.option(RocksOption.BLOCK_SIZE);
                            case INDEX, META, UNDO -> limits.option(RocksOption.BLOCK_SIZE) / 2;
                            case OPLOG -> 32 << 10;
                        });
        // The oplog and the undo records are read by range.
        if (family != Family.OPLOG && family != Family.UNDO) {
            table.setFilterPolicy(resources.filter()).setWholeKeyFiltering(family != Family.INDEX);
        }
        try (ColumnFamilyOptions parsed = parsedOptions(limits.compressor().lastLevelOptions(family));
                DBOptions defaults = new DBOptions();
                Options base = new Options(defaults, parsed);
                var deletions =
                        TablePropertiesCollectorFactory.NewCompactOnDeletionCollectorFactory(50_000, 45_000, 0)) {
            base.setTablePropertiesCollectorFactory(List.of(deletions));
            ColumnFamilyOptions result = new ColumnFamilyOptions(base)
                    .setTableFormatConfig(table)
                    .setWriteBufferSize(limits.memtableBytes())
                    // Each family of each member holds a whole block from its first write on.
                    .setArenaBlockSize(Math.clamp(limits.writeBufferBytes() / 512, 32 << 10, 1 << 20))
                    .setMaxWriteBufferNumber(3)
                    .setMemtableMaxRangeDeletions(MAX_MEMTABLE_RANGE_DELETIONS)
                    .setMaxCompactionBytes(StoreHandles.MAX_COMPACTION_BYTES)
                    .setTargetFileSizeBase(limits.option(RocksOption.TARGET_FILE_SIZE_BASE))
                    .setMaxBytesForLevelBase(limits.option(RocksOption.MAX_BYTES_FOR_LEVEL_BASE))
                    // An index scan visits every level 0 file, while record reads have a cache and a filter.
                    .setLevel0FileNumCompactionTrigger(
                            family == Family.INDEX || family == Family.META
                                    ? IndexCompaction.LEVEL_0_FILES
                                    : IndexCompaction.RECORD_LEVEL_0_FILES)
                    .setLevel0SlowdownWritesTrigger(2 * IndexCompaction.BULK_LEVEL_0_FILES)
                    .setLevel0StopWritesTrigger(3 * IndexCompaction.BULK_LEVEL_0_FILES)
                    .setCompressionType(limits.compressor().upperLevels(family))
                    .setBottommostCompressionType(limits.compressor().lastLevel(family))
                    .setLevelCompactionDynamicLevelBytes(true);
            return switch (family) {
                case INDEX -> result.useFixedLengthPrefixExtractor(IndexStore.FILTERED_BYTES);
                case RECORDS -> result.useFixedLengthPrefixExtractor(RecordStore.FILTERED_BYTES);
                case META, OPLOG, UNDO -> result;
            };
        }
    }

    /** Returns the options that RocksDB's Java API accepts only as text. */
    private static ColumnFamilyOptions parsedOptions(String lastLevelCompression) {
        // By default RocksDB rewrites each bottommost file once no snapshot needs its sequence numbers. Snapshots are
        // short, so that frees little, and an incremental backup would copy the file again.
        Properties text = new Properties();
        text.setProperty("bottommost_file_compaction_delay", Integer.toString(Integer.MAX_VALUE));
        text.setProperty("bottommost_compression_opts", lastLevelCompression);
        // A compaction holds the index of its output file in memory. Long, equal keys compress so well that the index
        // would reach gigabytes if only the data blocks counted toward the size of the file.
        text.setProperty("target_file_size_is_upper_bound", "true");
        return Objects.requireNonNull(ColumnFamilyOptions.getColumnFamilyOptionsFromProps(text));
    }
}
