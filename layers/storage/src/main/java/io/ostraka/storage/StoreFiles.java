package io.ostraka.storage;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.file.Volume;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.memory.SharedJvm;
import io.ostraka.core.time.Clock;
import io.ostraka.storage.directory.DiskMonitor;
import io.ostraka.storage.files.StoreIntegrity;
import io.ostraka.storage.files.TableFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.jspecify.annotations.NullMarked;
import org.rocksdb.RocksDBException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Measures the files of an open store, and keeps them unchanged while an operator copies them. Thread-safe. */
@NullMarked
public final class StoreFiles {
    private static final Logger LOG = LoggerFactory.getLogger(StoreFiles.class);
    static final long MIN_FREE_BYTES = 16 << 20;

    /** Left free for the journal and the manifest while a range is compacted. */
    private static final long MARGIN_BYTES = 4 << 20;

    // With this much free space, a measurement counts for this long.
    private static final long AMPLE_FREE_BYTES = 4L << 30;
    private static final long MEASUREMENT_NANOS = 100_000_000;

    private record Measured(long freeBytes, long nanos) {}

    private final Engine engine;
    private volatile Measured measured = new Measured(0, 0);

    /** The open stores of this process. The members of an embedded cluster share one disk. */
    private final Set<StoreFiles> stores;

    private final AtomicLong writtenSinceFlush = new AtomicLong();
    private final AtomicLong compactingBytes = new AtomicLong();
    private final AtomicLong ingestedTables = new AtomicLong();
    private final AtomicBoolean hadRoom = new AtomicBoolean(true);
    private final ReentrantLock freezing = new ReentrantLock();
    private final TableSizes tableSizes = new TableSizes();
    private final Object recording = new Object();

    /** Shared by manual compactions and flushes, which RocksDB's pause does not exclude. */
    private final ReentrantReadWriteLock manualWork = new ReentrantReadWriteLock();

    private volatile boolean freezeRequested;
    private volatile boolean frozen;
    private volatile long largestFamilyBytes;
    private volatile long minTableBytes = 768 << 10;

    StoreFiles(Engine engine, Set<StoreFiles> stores) {
        this.stores = stores;
        this.engine = engine;
    }

    public Path directory() {
        return engine.folder();
    }

    /** Cancels manual compactions, flushes, and pauses automatic ones. The caller must have stopped all writes. */
    public void freeze() {
        freezing.lock();
        freezeRequested = true;
        manualWork.writeLock().lock();
        try {
            if (!frozen) {
                engine.flush();
                recordManifest();
                frozen = engine.withStore("pause compaction", store -> {
                    store.database().disableFileDeletions();
                    store.database().pauseBackgroundWork();
                    return true;
                });
            }
        } finally {
            freezeRequested = false;
            manualWork.writeLock().unlock();
            freezing.unlock();
        }
    }

    public void unfreeze() {
        freezing.lock();
        try {
            if (frozen) {
                frozen = engine.withStore("resume compaction", store -> {
                    store.database().continueBackgroundWork();
                    store.database().enableFileDeletions();
                    return false;
                });
            }
        } finally {
            freezing.unlock();
        }
    }

    public boolean isFrozen() {
        return frozen;
    }

    /** Throws ConflictingOperationInProgress while the files are frozen. */
    public void checkNotFrozen(String action) {
        if (frozen) {
            throw frozenError(action);
        }
    }

    private static CommandException frozenError(String action) {
        return ErrorCode.CONFLICTING_OPERATION_IN_PROGRESS.because(
                "Cannot %s while this member is locked by fsyncLock. Run db.fsyncUnlock() first.", action);
    }

    /** Flushes unless the files are frozen, when a flush could wait until they are unfrozen. */
    public void flushUnlessFrozen() {
        manualWork.readLock().lock();
        try {
            if (!frozen) {
                engine.flush();
            }
        } finally {
            manualWork.readLock().unlock();
        }
    }

    /** Runs work that changes files, and delays a freeze until its end. Throws ConflictingOperationInProgress if they are frozen. */
    public void whileUnfrozen(String action, Runnable work) {
        freezing.lock();
        try {
            checkNotFrozen(action);
            work.run();
        } finally {
            freezing.unlock();
        }
    }

    /** Runs periodic work that changes files. Skips it while they are frozen or other such work is running. */
    public void unlessFrozen(Runnable work) {
        if (freezing.tryLock()) {
            try {
                if (!frozen) {
                    work.run();
                }
            } finally {
                freezing.unlock();
            }
        }
    }

    /** Makes startup refuse a manifest that lacks any flush or compaction completed so far. */
    public void recordManifest() {
        var _ = engine.withStore("record the manifest length", store -> {
            synchronized (recording) {
                StoreIntegrity.recordOpen(directory(), store.database());
            }
            return true;
        });
    }

    /** Lists the complete table files that the store uses. */
    public List<Path> tables() {
        return engine
                .withStore("list the table files", store -> store.database().getLiveFiles(false).files)
                .stream()
                .filter(TableFiles::isTable)
                .map(name -> directory().resolve(name.substring(1)))
                .toList();
    }

    /**
     * Throws if a table of the store or its checkpoint is damaged. A table that was overwritten by another has valid
     * checksums, so the size is checked too while the store uses a table of that name.
     */
    public void verifyTable(Path file) throws IOException {
        TableFiles.verifyUnmapped(file);
        // A resync reuses file names, so it must not replace the store between reading the two sizes.
        boolean replaced = engine.withStore(
                "verify a table file", store -> tableSizes.differs(store.database(), directory(), file));
        if (replaced) {
            throw new IOException("its size differs from the size in the manifest");
        }
    }

    /** Lists {@code CURRENT} and the manifest, which the store reads only when it opens. */
    public List<Path> metadata() {
        return engine
                .withStore("list the metadata files", store -> store.database().getLiveFiles(false).files)
                .stream()
                .filter(name -> name.equals("/CURRENT") || name.startsWith("/MANIFEST-"))
                .map(name -> directory().resolve(name.substring(1)))
                .toList();
    }

    /** Throws if one of the {@link #metadata} files is damaged. */
    public void verifyMetadata(Path file) throws IOException {
        // A resync must not replace the store between reading the length and the file.
        Optional<IOException> damage = engine.withStore("verify the metadata files", store -> {
            try {
                StoreIntegrity.checkOpen(file, store.database().getLiveFiles(false).manifestFileSize);
                return Optional.empty();
            } catch (IOException e) {
                return Optional.of(e);
            }
        });
        if (damage.isPresent()) {
            throw damage.get();
        }
    }

    /** Returns the most disk space that flushing the memtables can take. */
    public long flushBytes() {
        writtenSinceFlush.set(engine.property("cur-size-all-mem-tables"));
        return writtenSinceFlush.get();
    }

    /** Returns the most disk space that flushing all stores of this process can take. */
    public long processFlushBytes() {
        var _ = flushBytes(); // The other stores refresh their own estimates.
        return stores.stream().mapToLong(store -> store.writtenSinceFlush.get()).sum();
    }

    /**
     * Writes and verifies a table for {@link Batch#ingest}, without changing the store. Returns empty while the files are frozen.
     *
     * @param records one for each of the numbers
     */
    public Optional<RecordTable> buildTable(
            int ident, RecordNumbers numbers, SortedMap<RecordId, RawDocument> records) {
        manualWork.readLock().lock();
        try {
            return frozen
                    ? Optional.empty()
                    : Optional.of(engine.withStore(
                            "write a table file", store -> store.staging().build(ident, numbers, records)));
        } finally {
            manualWork.readLock().unlock();
        }
    }

    /** Returns the size of records from which a table is worth its disk syncs. */
    public long minTableBytes() {
        return minTableBytes;
    }

    /** Lets tests with little data use tables. */
    public void setMinTableBytes(long bytes) {
        minTableBytes = bytes;
    }

    /** Returns the number of tables ingested since the store opened. */
    public long ingestedTables() {
        return ingestedTables.get();
    }

    void ingested(int tables) {
        ingestedTables.addAndGet(tables);
    }

    /** Runs a compaction that is too short to need canceling. Throws OutOfDiskSpace if its output may not fit. */
    void rewrite(long outputBytes, Engine.NativeCall<?> compaction) {
        compactingBytes.addAndGet(outputBytes);
        manualWork.readLock().lock();
        try {
            checkNotFrozen("compact");
            checkRoomToCompact(freeBytes() - engine.compactionGuard().reservedBytes());
            var _ = engine.withStore("merge table files", compaction);
        } finally {
            manualWork.readLock().unlock();
            compactingBytes.addAndGet(-outputBytes);
        }
    }

    void wrote(long bytes) {
        writtenSinceFlush.addAndGet(bytes);
    }

    long freeBytes() {
        return Volume.freeBytes(directory().resolveSibling("."));
    }

    /** Returns the free disk space less the unflushed writes. Takes no lock. */
    private long freeAfterFlush() {
        return freeBytes() - unflushedBytes();
    }

    /** Counts all stores of this process. */
    private long unflushedBytes() {
        long bytes = 0;
        for (StoreFiles store : stores) {
            bytes += store.writtenSinceFlush.get();
        }
        return Math.min(bytes, engine.limits().writeBufferBytes());
    }

    /**
     * Whether this store should flush to make room in the shared write buffers. When those are full, RocksDB flushes only the
     * store that is being written, however little it holds.
     */
    boolean crowdsOutOthers() {
        long mostly = engine.limits().writeBufferBytes() * 3 / 4;
        return SharedJvm.members() > 1
                && processFlushBytes() >= mostly
                && engine.property("cur-size-active-mem-table") >= mostly / Math.max(1, stores.size());
    }

    /** Returns the output of the running manual compactions of all stores in this process. */
    private long processCompactingBytes() {
        long bytes = 0;
        for (StoreFiles store : stores) {
            bytes += store.compactingBytes.get();
        }
        return bytes;
    }

    /** Returns how many bytes of undo records a batch may add, so that replication and the next flush still fit. */
    public long undoRoomBytes() {
        return freeAfterFlush() / 2 - MIN_FREE_BYTES;
    }

    /** Returns the disk space that a flush and the running manual compactions need. */
    long neededBytes() {
        return processCompactingBytes() + flushBytes() + marginBytes();
    }

    /**
     * A Raft checkpoint keeps a compaction's inputs until a later entry arrives, so all but the smallest compactions
     * must leave enough space to replicate.
     */
    private long marginBytes() {
        return MARGIN_BYTES + Math.min(4 * compactingBytes.get(), MIN_FREE_BYTES + MARGIN_BYTES);
    }

    /** Whether the disk can take another batch, {@code extraBytes} and a flush, besides the output of compactions. Takes no lock. */
    public boolean hasRoom(long extraBytes) {
        return hasRoom(extraBytes, recentFreeBytes(extraBytes) - unflushedBytes() - MIN_FREE_BYTES);
    }

    /** A secondary asks for each append. The disk is measured for each only if it is nearly full. */
    private long recentFreeBytes(long extraBytes) {
        Measured last = measured;
        long now = Clock.SYSTEM.nanos();
        if (last.freeBytes() - extraBytes < AMPLE_FREE_BYTES || now - last.nanos() > MEASUREMENT_NANOS) {
            last = new Measured(freeBytes(), now);
            measured = last;
        }
        return last.freeBytes();
    }

    boolean hasRoom(long extraBytes, long headroomBytes) {
        long spare = headroomBytes - extraBytes;
        boolean room = spare >= 0;
        if (hadRoom.getAndSet(room) && !room) {
            LogEvent.log(
                    LOG.atError(),
                    20_000_909,
                    "The disk of {directory} is full. As a secondary, this member pauses replication until space is freed",
                    directory());
        }
        if (room) {
            engine.compactionGuard().leaveRoomFor(extraBytes);
        }
        return spare
                >= Math.max(processCompactingBytes(), engine.compactionGuard().reservedBytes());
    }

    /** Measures the volume, and how much of it flushes and compactions can take. Takes no lock. */
    public DiskMonitor.Usage usage() {
        return new DiskMonitor.Usage(
                freeBytes(),
                unflushedBytes(),
                Math.min(
                        largestFamilyBytes,
                        engine.limits().backgroundJobs() * StoreHandles.MAX_COMPACTION_BYTES
                                + engine.compactionGuard().excessBytes()));
    }

    void measureTables(StoreHandles store) throws RocksDBException {
        largestFamilyBytes = store.largestFamilyBytes();
    }

    /** Returns an upper bound on the size of the store, as of the last second. */
    public long maxStoredBytes() {
        return Family.values().length * largestFamilyBytes + writtenSinceFlush.get();
    }

    /** Returns the size of a range from its first live key on, which is 0 only if all of it is deleted. */
    public long remainingBytes(Family family, byte[] from, byte[] to) {
        try (StoreSnapshot snapshot = engine.read();
                Rows rows = snapshot.rows(family, from, to)) {
            return rows.first() ? Math.max(1, engine.estimatedBytes(family, rows.key(), to)) : 0;
        }
    }

    /** Throws OutOfDiskSpace unless a flush and the running compactions fit on the disk. */
    public void checkRoomToCompact() {
        checkRoomToCompact(freeBytes());
    }

    private void checkRoomToCompact(long freeBytes) {
        long needed = neededBytes();
        if (freeBytes < needed) {
            throw ErrorCode.OUT_OF_DISK_SPACE.because(
                    "Compaction needs %d bytes of free disk space, but only %d are available",
                    needed, Math.max(0, freeBytes));
        }
    }

    /**
     * Compacts the first few files of a range, and returns the key at which to continue. Throws OutOfDiskSpace if the
     * output may not fit.
     *
     * @param liveBytes an upper bound on the size of the range without its deleted and overwritten data
     * @param checkCanceled throws CommandException to cancel the step; polled from another thread
     */
    public byte[] compactStep(Family family, byte[] from, byte[] to, long liveBytes, Runnable checkCanceled) {
        return compactStep(family, from, to, liveBytes, freeBytes(), checkCanceled);
    }

    byte[] compactStep(Family family, byte[] from, byte[] to, long liveBytes, long freeBytes, Runnable checkCanceled) {
        CompactionStep step = engine.withStore(
                "list the table files",
                store -> CompactionStep.plan(
                        store.database().getColumnFamilyMetaData(store.handle(family)),
                        from,
                        to,
                        Math.max(0, engine.estimatedBytes(family, from, to) - liveBytes),
                        liveBytes == 0));
        compact(family, from, step, freeBytes, checkCanceled);
        return step.end();
    }

    void compact(Family family, byte[] from, CompactionStep step, long freeBytes, Runnable checkCanceled) {
        compactingBytes.addAndGet(step.outputBytes());
        manualWork.readLock().lock();
        try {
            checkNotFrozen("compact");
            checkRoomToCompact(freeBytes);
            // Automatic compactions pause if both kinds do not fit, but one may be running already.
            unlessFrozen(() -> engine.withStore("pause compaction", store -> {
                store.compactionGuard().check(store, () -> freeBytes - neededBytes());
                return true;
            }));
            checkRoomToCompact(freeBytes - engine.compactionGuard().reservedBytes());
            long keepFree = marginBytes() + Math.min((freeBytes - neededBytes()) / 2, 2 * MIN_FREE_BYTES);
            engine.compact(family, from, step.end(), step.rewritesLastLevel(), () -> {
                checkCanceled.run();
                if (freezeRequested) {
                    throw frozenError("compact");
                }
                // The output size is an estimate: checkpoints and iterators keep inputs, and others share the disk.
                if (freeAfterFlush() < keepFree) {
                    throw ErrorCode.OUT_OF_DISK_SPACE.because(
                            "Compaction was canceled because the disk is nearly full");
                }
            });

        } finally {
            manualWork.readLock().unlock();
            compactingBytes.addAndGet(-step.outputBytes());
        }
    }
}
