package io.ostraka.storage;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.log.LogEvent;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.NullMarked;
import org.rocksdb.ColumnFamilyHandle;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Measures the files of an open store, and keeps them unchanged while an operator copies them. Thread-safe. */
@NullMarked
public final class StoreFiles {
    private static final Logger LOG = LoggerFactory.getLogger(StoreFiles.class);
    private static final long MIN_FREE_BYTES = 16 << 20;

    private final Engine engine;
    private final AtomicLong writtenSinceFlush = new AtomicLong();
    private final AtomicBoolean hadRoom = new AtomicBoolean(true);
    private final ReentrantLock freezing = new ReentrantLock();
    private final Object recording = new Object();
    private volatile boolean frozen;

    StoreFiles(Engine engine) {
        this.engine = engine;
    }

    public Path directory() {
        return engine.folder();
    }

    /** Flushes, waits for running compactions and starts no more. The caller must have stopped all writes. */
    public void freeze() {
        freezing.lock();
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
            throw ErrorCode.CONFLICTING_OPERATION_IN_PROGRESS.because(
                    "Cannot %s while this member is locked by fsyncLock. Run db.fsyncUnlock() first.", action);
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

    /** Whether a checkpoint's file is a table that the store no longer shares. */
    public boolean isObsoleteTable(Path file) {
        return TableFiles.isTable(file.toString())
                && !Files.exists(directory().resolve(String.valueOf(file.getFileName())));
    }

    /** Returns the most disk space that flushing the memtables can take. */
    public long flushBytes() {
        writtenSinceFlush.set(engine.property("cur-size-all-mem-tables"));
        return writtenSinceFlush.get();
    }

    void wrote(long bytes) {
        writtenSinceFlush.addAndGet(bytes);
    }

    /** Whether the disk can take another batch and a flush. Takes no lock. */
    public boolean hasRoom() {
        // The store's own directory is missing for a moment while a checkpoint replaces it.
        boolean room = directory().resolveSibling(".").toFile().getUsableSpace()
                >= Math.min(writtenSinceFlush.get(), engine.limits().writeBufferBytes()) + MIN_FREE_BYTES;
        if (hadRoom.getAndSet(room) && !room) {
            LogEvent.log(
                    LOG.atError(),
                    20_000_909,
                    "The disk of {directory} is full. As a secondary, this member pauses replication until space is freed",
                    directory());
        }
        return room;
    }

    /** Returns the disk space that concurrent compactions can take before they delete their inputs. */
    public long compactionBytes() {
        return engine.withStore("measure the table files", store -> {
            long largest = 0;
            for (ColumnFamilyHandle family : store.handles().values()) {
                largest = Math.max(largest, store.database().getLongProperty(family, "rocksdb.live-sst-files-size"));
            }
            return Math.min(largest, engine.limits().backgroundJobs() * StoreHandles.MAX_COMPACTION_BYTES);
        });
    }

    /** Plans the next step of compacting a range. If {@code deleted}, none of its keys is live. */
    public CompactionStep nextStep(Family family, byte[] from, byte[] to, boolean deleted) {
        return engine.withStore(
                "list the table files",
                store -> CompactionStep.plan(
                        store.database().getColumnFamilyMetaData(store.handle(family)),
                        from,
                        to,
                        deleted ? engine.estimatedBytes(family, from, to) : 0));
    }
}
