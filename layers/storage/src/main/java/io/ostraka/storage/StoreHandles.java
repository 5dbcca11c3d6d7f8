package io.ostraka.storage;

import io.ostraka.core.file.Durable;
import io.ostraka.core.file.Volume;
import io.ostraka.storage.files.StoreIntegrity;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.DBOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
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
        SealedIdents sealed,
        Map<Family, EmptyRanges> emptyRanges,
        IndexCompaction indexCompaction,
        CompactionGuard compactionGuard,
        BatchEncoder encoder,
        SharedSnapshots snapshots,
        TableStaging staging,
        StoreStatistics statistics) {
    /** Pinned because checkpoints are sent to members that may run an older RocksDB. */
    static final int TABLE_FORMAT = 6;

    static final long MAX_COMPACTION_BYTES = 1L << 30;

    /** Writes a batch and returns its last sequence number. Serialized, so that the caches know the first in advance. */
    synchronized long write(WriteOptions how, Batch batch, Runnable awaitDurable) throws RocksDBException, IOException {
        for (RecordTable table : batch.takeTables()) {
            // Readers share this snapshot until the batch is written, so none sees the file without it.
            snapshots.acquire().release();
            if (TableIngestion.apply(this, table, batch)) {
                batch.addTable(table);
                long visible = database.getLatestSequenceNumber();
                cache.evict(table.ident(), table.numbers(), visible);
                Objects.requireNonNull(emptyRanges.get(Family.RECORDS))
                        .forget(table.firstKey(), table.lastKey(), visible);
            }
        }
        boolean written = false;
        long sequence = database.getLatestSequenceNumber() + 1;
        try (WriteBatch encoded = encoder.encode(batch, this::handle)) {
            // No snapshot sees the cached records until the write has advanced the sequence number.
            cache.beforeWrite(batch, sequence, sealed);
            awaitDurable.run();
            emptyRanges.forEach((family, ranges) -> ranges.beforeWrite(batch.writes(family), sequence));
            database.write(how, encoded);
            written = true;
            indexCompaction.wrote(batch.writes(Family.INDEX).size(), batch.sizeBytes());
            return database.getLatestSequenceNumber();
        } finally {
            // After a failure, a new snapshot would show an ingested file without its batch.
            if (written || batch.tables().isEmpty()) {
                snapshots.invalidate();
            }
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
        snapshots.invalidate();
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
        StoreStatistics statistics = new StoreStatistics();
        options.add(statistics);
        DBOptions databaseOptions = StoreOptions.database(resources, statistics.handle());
        options.add(databaseOptions);
        List<ColumnFamilyDescriptor> families = new ArrayList<>();

        for (Family family : Family.values()) {
            ColumnFamilyOptions own = StoreOptions.family(family, resources);
            options.add(own);
            families.add(new ColumnFamilyDescriptor(family.label(), own));
        }
        // An ingested file can land on any level, and the disk reserve assumes that compaction does not enlarge it.
        ColumnFamilyOptions recordOptions = StoreOptions.family(Family.RECORDS, resources)
                .setBottommostCompressionType(CompressionType.DISABLE_COMPRESSION_OPTION);
        options.add(recordOptions);
        TableStaging staging = new TableStaging(folder, new Options(databaseOptions, recordOptions));
        options.add(staging);
        List<ColumnFamilyHandle> all = new ArrayList<>();
        try {
            Durable.createDirectories(folder);
            StoreIntegrity.recover(folder);
            staging.deleteLeftovers();
            CompactionGuard guard = new CompactionGuard(folder, limits);
            families.forEach(family -> family.getOptions().setDisableAutoCompactions(guard.isPaused()));
            RocksDB store = RocksDB.open(databaseOptions, folder.toString(), families, all);
            Map<Family, ColumnFamilyHandle> handles = new EnumMap<>(Family.class);
            for (Family family : Family.values()) {
                handles.put(family, all.get(handles.size()));
            }
            SealedIdents sealed;
            try {
                StoreIntegrity.verifyTables(folder, store, limits.verifyBytes());
                StoreIntegrity.recordOpen(folder, store);
                sealed = new SealedIdents(store, Objects.requireNonNull(handles.get(Family.META)));
                TableIngestion.rollBack(
                        store,
                        Objects.requireNonNull(handles.get(Family.META)),
                        Objects.requireNonNull(handles.get(Family.RECORDS)));
            } catch (RocksDBException | IOException | RuntimeException e) {
                all.forEach(ColumnFamilyHandle::close);
                store.close();
                throw e;
            }

            Map<Family, EmptyRanges> emptyRanges = new EnumMap<>(Family.class);
            handles.keySet().forEach(family -> emptyRanges.put(family, new EmptyRanges()));
            StoreHandles opened = new StoreHandles(
                    store,
                    handles,
                    all,
                    options,
                    resources.newRecordCache(),
                    sealed,
                    emptyRanges,
                    new IndexCompaction(),
                    guard,
                    new BatchEncoder(),
                    new SharedSnapshots(store),
                    staging,
                    statistics);
            if (guard.isPaused()) {
                // Replaying a long log must not wait for the periodic check.
                guard.check(opened, () -> Volume.freeBytes(folder));
            }
            return opened;
        } catch (RocksDBException | IOException e) {
            closeAll(options);
            throw new StorageFailure(
                    "the database in " + folder + " cannot be opened", StoreIntegrity.nameDamagedTable(folder, e));
        } catch (RuntimeException e) {
            closeAll(options);
            throw e;
        }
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
