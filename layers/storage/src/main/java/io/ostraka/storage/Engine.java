package io.ostraka.storage;

import static io.ostraka.core.error.ErrorCode.INTERRUPTED_AT_SHUTDOWN;
import static io.ostraka.core.error.ErrorCode.INTERRUPTED_DUE_TO_REPL_STATE_CHANGE;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.file.FileDescriptors;
import io.ostraka.core.log.LogEvent;
import io.ostraka.storage.files.FolderCopy;
import io.ostraka.storage.files.StoreIntegrity;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.rocksdb.Checkpoint;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.FlushOptions;
import org.rocksdb.MutableDBOptions;
import org.rocksdb.Range;
import org.rocksdb.ReadOptions;
import org.rocksdb.ReadTier;
import org.rocksdb.RocksDBException;
import org.rocksdb.SizeApproximationFlag;
import org.rocksdb.Slice;
import org.rocksdb.WriteOptions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One open RocksDB database. Safe for many threads. {@link #close} refuses new readers, closes the open ones, and only
 * then the database.
 */
public final class Engine implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Engine.class);

    private final Path folder;
    private final StorageResources resources;
    private final WriteOptions synced;
    private final WriteOptions unlogged = new WriteOptions().setDisableWAL(true);

    private volatile StoreHandles opened;
    private final Set<StoreSnapshot> views = ConcurrentHashMap.newKeySet();
    // Readers of this lock use the database; its writers close or replace it.
    private final ReentrantReadWriteLock use = new ReentrantReadWriteLock();
    private final Set<WriteListener> watches = new CopyOnWriteArraySet<>();
    private final IteratorPool idle;
    private final StoreFiles files;
    private final AtomicInteger compactions = new AtomicInteger();
    private final AtomicInteger replacements = new AtomicInteger();
    private volatile int maxOpenFiles;
    private volatile boolean closed;
    private volatile boolean shuttingDown;
    private volatile StorageFailure failure;
    private volatile StorageFailure damage;

    private Engine(Path folder, StorageResources resources) {
        maxOpenFiles = resources.maxOpenFiles();
        opened = StoreHandles.open(folder, resources);
        this.folder = folder;
        this.resources = resources;
        synced = new WriteOptions().setSync(resources.syncsWrites());
        idle = new IteratorPool(resources.limits().memtableBytes(), this::closeIdle);
        files = new StoreFiles(this, resources.openStores());
        resources.openStores().add(files);
        FileDescriptors.PROCESS.addStore(this);
    }

    /** Opens the database in a folder, made if it is not there. The folder is the caller's alone. */
    public static Engine open(Path folder, StorageResources resources) {
        try {
            FolderCopy.recover(folder);
        } catch (IOException e) {
            throw new StorageFailure("Cannot roll back the checkpoint installation in " + folder, e);
        }
        return new Engine(folder, resources);
    }

    /** What a reader is told whose view was closed under it. */
    CommandException endedError() {
        return shuttingDown
                ? INTERRUPTED_AT_SHUTDOWN.because("interrupted at shutdown")
                : INTERRUPTED_DUE_TO_REPL_STATE_CHANGE.because(
                        "The read was interrupted because this member was resynced from the primary. Retry the operation.");
    }

    ColumnFamilyHandle handle(Family family) {
        return opened.handles().get(family);
    }

    public Path folder() {
        return folder;
    }

    /** False only for temporary data. */
    public boolean syncsWrites() {
        return resources.syncsWrites();
    }

    public StorageLimits limits() {
        return resources.limits();
    }

    /**
     * Replaces everything by what {@link #checkpoint} wrote, which stays as it is. Open views end: whoever reads them is
     * told 11602 InterruptedDueToReplStateChange.
     */
    public void replaceBy(Path checkpoint) {
        use.writeLock().lock();
        try {
            check();
            views.forEach(StoreSnapshot::close);
            watches.forEach(WriteListener::storeReplaced);
            idle.closeAll();
            replacements.incrementAndGet();
            closed = true; // Stays set if the replacement fails, so that the closed native handles are never used.
            opened.close();
            FolderCopy.replace(folder, checkpoint);
            opened = StoreHandles.open(folder, resources);
            closed = false;
            damage = null;
            FolderCopy.commit(folder);
        } catch (RocksDBException | IOException | StorageFailure e) {
            throw fail("Cannot install checkpoint " + checkpoint, e);
        } finally {
            use.writeLock().unlock();
        }
    }

    /** Returns how often {@link #replaceBy} has run. */
    public int replacements() {
        return replacements.get();
    }

    public Batch batch() {
        return new Batch(this);
    }

    /**
     * Writes a batch: all of it is visible, and synced to RocksDB's write-ahead log, when this returns.
     *
     * @return {@link StoreSnapshot#sequence} of a view that sees it and nothing later, if nobody else writes meanwhile
     */
    public long write(Batch batch) {
        return write(batch, false, () -> {});
    }

    /**
     * Writes a batch that another log records, bypassing RocksDB's journal. Until the next {@link #flush},
     * all batches must be written this way.
     *
     * @param awaitDurable runs before the batch becomes visible; if it throws, nothing is written
     */
    public long writeUnlogged(Batch batch, Runnable awaitDurable) {
        return write(batch, true, awaitDurable);
    }

    /** Writes a batch that is already durable elsewhere, or need not be. */
    public long writeUnlogged(Batch batch) {
        return write(batch, true, () -> {});
    }

    private long write(Batch batch, boolean loggedElsewhere, Runnable awaitDurable) {
        use.readLock().lock();
        try {
            check();
            long sequence = opened.write(loggedElsewhere ? unlogged : synced, batch, awaitDurable);
            watches.forEach(watch -> watch.wrote(batch));
            idle.wrote(batch.sizeBytes());
            files.wrote(batch.sizeBytes());
            files.ingested(batch.tables().size());
            return sequence;
        } catch (RocksDBException | IOException e) {
            throw fail("Cannot write to the store in " + folder, e);
        } finally {
            use.readLock().unlock();
        }
    }

    public RecordWatch watchRecords(int ident) {
        RecordWatch watch = new RecordWatch(ident, watches);
        addListener(watch);
        return watch;
    }

    void addListener(WriteListener listener) {
        watches.add(listener);
    }

    /** The database as it is now. The caller closes it. */
    public StoreSnapshot read() {

        use.readLock().lock();
        try {
            check();
            StoreSnapshot snapshot = new StoreSnapshot(this, opened);
            views.add(snapshot);
            return snapshot;
        } finally {
            use.readLock().unlock();
        }
    }

    void closed(StoreSnapshot snapshot) {
        views.remove(snapshot);
    }

    /** Under the lock, so that the database is not closed before them. */
    private void closeIdle() {
        use.readLock().lock();
        try {
            idle.closeAll();
        } finally {
            use.readLock().unlock();
        }
    }

    ValueReader values() {
        return resources.values();
    }

    IteratorPool idle() {
        return idle;
    }

    /** Copies the database, mostly by links, to a folder that does not exist yet. */
    public void checkpoint(Path folder) {
        FileDescriptors.PROCESS.reclaimForStores();
        files.checkNotFrozen("create a checkpoint");
        use.readLock().lock();
        try {
            check();
            try (Checkpoint checkpoint = Checkpoint.create(opened.database())) {
                checkpoint.createCheckpoint(folder.toString());
            }
        } catch (RocksDBException e) {
            throw new StorageFailure("Cannot create a checkpoint", e);
        } finally {
            use.readLock().unlock();
        }
    }

    /** Creates a checkpoint that nothing will modify, and records its manifest so that damage is detected. */
    public void sealedCheckpoint(Path target) {
        checkpoint(target);
        StoreIntegrity.recordClosed(target);
    }

    public StoreFiles files() {
        return files;
    }

    @FunctionalInterface
    interface NativeCall<T> {
        T call(StoreHandles store) throws RocksDBException, IOException;
    }

    /** Runs a call while the store cannot be closed or replaced. An error does not stop the store. */
    <T> T withStore(String action, NativeCall<T> call) {
        use.readLock().lock();
        try {
            check();
            return call.call(opened);
        } catch (RocksDBException | IOException e) {
            throw new StorageFailure("Cannot " + action + " in " + folder, e);
        } finally {
            use.readLock().unlock();
        }
    }

    /** Returns the open snapshots that see a state older than the current one. */
    public OlderSnapshots olderSnapshots() {
        long sequence =
                withStore("read the sequence number", store -> store.database().getLatestSequenceNumber());
        return new OlderSnapshots(views.stream()
                .filter(snapshot -> snapshot.sequence() < sequence)
                .toList());
    }

    /** Writes all memtables to files, all families together. */
    public void flush() {
        flush(true);
    }

    public void startFlush() {
        flush(false);
    }

    /** Returns the value that a key would have after a crash, or null. */
    public byte[] durableValue(Family family, byte[] key) {
        use.readLock().lock();
        try (ReadOptions persisted = new ReadOptions().setReadTier(ReadTier.PERSISTED_TIER)) {
            check();
            return opened.database().get(handle(family), persisted, key);
        } catch (RocksDBException e) {
            throw fail("Cannot read from the store in " + folder, e);
        } finally {
            use.readLock().unlock();
        }
    }

    private void flush(boolean waits) {
        FileDescriptors.PROCESS.reclaimForStores();
        use.readLock().lock();
        try (FlushOptions flush = new FlushOptions().setWaitForFlush(waits)) {
            check();
            opened.database().flush(flush, List.copyOf(opened.handles().values()));
        } catch (RocksDBException e) {
            throw fail("Cannot flush the store in " + folder, e);
        } finally {
            use.readLock().unlock();
        }
    }

    /** Writes a range of keys anew without what was deleted. Ends early where this is closed meanwhile. */
    void compact(Family family, byte[] from, byte[] to, boolean rewriteLastLevel, Runnable checkCanceled) {
        use.readLock().lock();
        try {
            compactions.incrementAndGet();
            check();
            new ManualCompaction(checkCanceled).run(opened, family, from, to, rewriteLastLevel);
            idle.closeAll();
        } catch (RocksDBException e) {
            if (!shuttingDown && !ManualCompaction.isIncomplete(e)) {
                throw fail("Cannot compact the store in " + folder, e);
            }
        } finally {
            compactions.decrementAndGet();
            use.readLock().unlock();
        }
    }

    /** RocksDB's estimate of the bytes a family holds, files and memtables. */
    public long estimatedBytes(Family family) {
        use.readLock().lock();
        try {
            check();
            return opened.database().getLongProperty(handle(family), "rocksdb.estimate-live-data-size")
                    + opened.database().getLongProperty(handle(family), "rocksdb.cur-size-all-mem-tables");
        } catch (RocksDBException e) {
            throw new StorageFailure("Cannot read the storage size", e);
        } finally {
            use.readLock().unlock();
        }
    }

    /** RocksDB's estimate of the bytes a range of keys takes, on disk and in memory. */
    public long estimatedBytes(Family family, byte[] from, byte[] to) {
        use.readLock().lock();
        try (Slice low = new Slice(from);
                Slice high = new Slice(to)) {
            check();
            long[] sizes = opened.database()
                    .getApproximateSizes(
                            handle(family),
                            List.of(new Range(low, high)),
                            SizeApproximationFlag.INCLUDE_FILES,
                            SizeApproximationFlag.INCLUDE_MEMTABLES);
            return sizes[0];
        } finally {
            use.readLock().unlock();
        }
    }

    /** Releases the iterators that were not used since the previous call, and returns their number. */
    public int releaseIdleIterators() {
        return views.stream().mapToInt(StoreSnapshot::releaseIdleIterators).sum();
    }

    /** Forgets the runs of tombstones that no read has crossed since the previous call. */
    public void forgetUnusedEmptyRanges() {
        opened.emptyRanges().values().forEach(EmptyRanges::forgetUnused);
    }

    CompactionGuard compactionGuard() {
        return opened.compactionGuard();
    }

    /** Adapts compaction to the recent workload and the free disk space. Called about once a second. */
    public void tuneCompaction() {
        tuneCompaction(files.freeBytes());
    }

    void tuneCompaction(long freeBytes) {
        if (!use.readLock().tryLock()) {
            return;
        }
        try {
            if (!closed && failure == null) {
                opened.compactionGuard().check(opened, () -> freeBytes - files.neededBytes());
                opened.indexCompaction().check(opened);
                files.measureTables(opened);
            }
        } catch (RocksDBException e) {
            LOG.debug("Cannot adapt compaction", e);
        } finally {
            use.readLock().unlock();
        }
    }

    /** Adapts to the other members of the JVM. Called about once a second, unless the files are frozen. */
    public void shareResources() {
        if (!use.readLock().tryLock()) {
            return;
        }
        try (FlushOptions flush = new FlushOptions().setWaitForFlush(false).setAllowWriteStall(true)) {
            if (closed || failure != null) {
                return;
            }
            if (files.crowdsOutOthers()) {
                FileDescriptors.PROCESS.reclaimForStores();
                opened.database().flush(flush, List.copyOf(opened.handles().values()));
            }
            if (maxOpenFiles != resources.maxOpenFiles()) {
                maxOpenFiles = resources.maxOpenFiles();
                opened.database()
                        .setDBOptions(MutableDBOptions.builder()
                                .setMaxOpenFiles(maxOpenFiles)
                                .build());
            }
        } catch (RocksDBException e) {
            LOG.debug("Cannot adapt the store to the other members", e);
        } finally {
            use.readLock().unlock();
        }
    }

    /** Returns the error after which this store accepts no more writes. */
    public Optional<Throwable> failure() {
        return Optional.ofNullable(failure);
    }

    /** Returns the error of the last read that reached a damaged file. Other reads and writes continue. */
    public Optional<StorageFailure> damage() {
        return Optional.ofNullable(damage);
    }

    StorageFailure readFailed(String operation, RocksDBException cause) {
        StorageFailure error = new StorageFailure(operation, cause);
        if (error.isDamage()) {
            damage = error;
        }
        return error;
    }

    public StorageFailure fail(String operation, Exception cause) {
        failure = new StorageFailure(operation, cause);
        if (failure.isDamage()) {
            StoreIntegrity.recordDamage(folder, String.valueOf(failure.getMessage()));
        }
        return failure;
    }

    /** Views that are open now. */
    public int openViews() {
        return views.size();
    }

    private void check() {
        if (closed) {
            throw endedError();
        }
    }

    @Override
    public void close() {
        shuttingDown = true;
        resources.openStores().remove(files);
        files.unfreeze();
        flushForShutdown();
        FileDescriptors.PROCESS.removeStore(this);
        endCompactions();
        use.writeLock().lock();
        try {
            synced.close();
            unlogged.close();
            if (closed) {
                return;
            }
            closed = true;
            for (StoreSnapshot snapshot : views) {
                snapshot.close();
            }
            idle.closeAll();
            opened.close();
            if (failure == null) {
                StoreIntegrity.recordClosed(folder);
            }
        } catch (RocksDBException e) {
            throw new StorageFailure("the database could not be closed", e);
        } finally {
            use.writeLock().unlock();
        }
    }

    /** After a clean shutdown no data depends on the journal. */
    private void flushForShutdown() {
        try {
            if (!closed && failure == null) {
                flush();
            }
        } catch (StorageFailure | CommandException e) {
            LogEvent.log(
                    LOG.atWarn(),
                    20_000_064,
                    "The flush at shutdown failed; the next start recovers from the journal",
                    e);
        }
    }

    /** Else whoever closes waits for them. */
    private void endCompactions() {
        use.readLock().lock();
        try {
            if (!closed && compactions.get() > 0) {
                opened.database().cancelAllBackgroundWork(false);
            }
        } finally {
            use.readLock().unlock();
        }
    }

    /** Returns RocksDB's cache, stall and compaction statistics by their names in {@code serverStatus}. */
    public Map<String, Long> statistics() {
        return withStore("read the statistics", store -> store.statistics().read(store));
    }

    /** Returns a numeric RocksDB property, summed over the column families. */
    public long property(String name) {
        use.readLock().lock();
        try {
            check();
            return opened.database().getAggregatedLongProperty("rocksdb." + name);
        } catch (RocksDBException e) {
            throw new StorageFailure("Cannot read the storage property " + name, e);
        } finally {
            use.readLock().unlock();
        }
    }
}
