package io.ostraka.storage;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.file.Directories;
import io.ostraka.storage.files.CheckpointCopies;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.NullMarked;

/** Checks and reserves disk space for the checkpoints of a store. Thread-safe. */
@NullMarked
public final class CheckpointSpace {
    /** Covers the writes between an advance check and its checkpoint, when the caller can no longer roll back. */
    private static final long CHECKPOINT_PREPARATION_BYTES = 64 << 20;

    private final Engine engine;
    private final StoreFiles files;
    private final CheckpointCopies copies = new CheckpointCopies();
    private final ReentrantLock reservingCopy = new ReentrantLock();

    CheckpointSpace(Engine engine, StoreFiles files) {
        this.engine = engine;
        this.files = files;
    }

    long reservedBytes() {
        return copies.reservedBytes(files::freeBytes);
    }

    /** Throws OutOfDiskSpace unless a checkpoint fits in a directory. On another volume, it copies the tables instead of linking them. */
    public void checkRoom(Path target) {
        checkRoom(target, 0);
    }

    /** Throws OutOfDiskSpace unless a checkpoint fits beside the running ones, once the caller has deleted {@code freedBytes}. */
    public void checkRoom(Path target, long freedBytes) {
        checkRoomToCopy(target, CHECKPOINT_PREPARATION_BYTES - freedBytes);
    }

    private void checkRoomToCopy(Path target, long extraBytes) {
        long needed = checkpointBytes() + copies.remainingBytes() + StoreFiles.MIN_HEADROOM_BYTES + extraBytes;
        if (target.toFile().getUsableSpace() < needed && onDifferentVolumes(target, files.directory())) {
            throw ErrorCode.OUT_OF_DISK_SPACE.because(
                    "A checkpoint needs %d free bytes in %s, because db/ is on another volume. Keep the data directory on one volume, or enlarge that one.",
                    needed, target);
        }
    }

    private long checkpointBytes() {
        return engine.property("live-sst-files-size") + files.flushBytes();
    }

    /** Reserves space for a checkpoint in a directory, or throws OutOfDiskSpace. Pass the result to {@link #release}. */
    long reserve(Path target) {
        files.checkNotFrozen("create a checkpoint");
        if (!onDifferentVolumes(target, files.directory())) {
            return 0;
        }
        reservingCopy.lock();
        try {
            checkRoomToCopy(target, 0);
            return copies.begin(target, checkpointBytes());
        } finally {
            reservingCopy.unlock();
        }
    }

    void release(long reservation) {
        copies.end(reservation);
    }

    /** Whether the tables in a directory fit beside the store. From another volume, they are copied instead of linked. Takes no lock. */
    public boolean hasRoomToInstall(Path tables) throws IOException {
        Path target = files.directory().resolveSibling(".");
        return !onDifferentVolumes(tables, target)
                || target.toFile().getUsableSpace() - StoreFiles.MIN_FREE_BYTES - files.unflushedBytes()
                        >= Directories.list(tables, ".*").stream()
                                .mapToLong(file -> file.toFile().length())
                                .sum();
    }

    private static boolean onDifferentVolumes(Path first, Path second) {
        try {
            return !Files.getFileStore(first).equals(Files.getFileStore(second));
        } catch (IOException unknown) {
            return false; // Some containers hide their mount points.
        }
    }
}
