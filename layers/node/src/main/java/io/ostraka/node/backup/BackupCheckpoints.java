package io.ostraka.node.backup;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.file.Directories;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Ids;
import io.ostraka.storage.CheckpointTrimmer;
import io.ostraka.storage.Engine;
import io.ostraka.storage.StorageFailure;
import io.ostraka.storage.files.TableFiles;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import java.util.zip.CRC32C;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The checkpoints that backups are copying from this member, by lease. They do not survive a restart. Thread-safe. */
@NullMarked
public final class BackupCheckpoints {
    private static final Logger LOG = LoggerFactory.getLogger(BackupCheckpoints.class);
    private static final long IDLE_TIMEOUT_NANOS = TimeUnit.MINUTES.toNanos(5);
    private static final int READ_BYTES = 1_000_000;
    /** The JDK copies through a native buffer of this size, which stays in the processor cache. */
    private static final int COPY_BYTES = 128 << 10;

    /** A file of a checkpoint. Equal IDs mean equal contents. */
    public record Entry(UUID id, Path path, long size) {}

    private record Checkpoint(Path directory, Map<UUID, Entry> files, AtomicLong usedNanos) {}

    private final Path root;
    private final Engine engine;
    private final BooleanSupplier needsOplog;
    private final Clock clock;
    private final Ids ids;
    private final Map<UUID, Checkpoint> open = new ConcurrentHashMap<>();

    /** Checkpoints omit the oplog unless {@code needsOplog} reports a migration or resharding that reads it. */
    public BackupCheckpoints(Path root, Engine engine, BooleanSupplier needsOplog, Clock clock, Ids ids) {
        this.root = root;
        this.engine = engine;
        this.needsOplog = needsOplog;
        this.clock = clock;
        this.ids = ids;
        delete(root);
    }

    /** Replaces the lease's checkpoint with one of the current state, and lists its files. */
    public synchronized List<Entry> create(UUID lease) {
        release(lease);
        Path directory = root.resolve(ids.uuid().toString());
        try {
            Files.createDirectories(root);

            engine.checkpoint(directory);
            // Every restorable time is after this check. A migration that starts later clones all earlier writes.
            CheckpointTrimmer.trim(directory, needsOplog.getAsBoolean());
            Map<UUID, Entry> files = new LinkedHashMap<>();
            for (Path file : Directories.list(directory, ".*")) {
                UUID id = TableFiles.isTable(file.toString()) ? TableFiles.identity(file) : ids.uuid();
                // A table that was rolled back and ingested again can exist twice.
                id = files.containsKey(id) ? ids.uuid() : id;
                files.put(id, new Entry(id, file, Files.size(file)));
            }
            open.put(lease, new Checkpoint(directory, files, new AtomicLong(clock.nanos())));
            return List.copyOf(files.values());
        } catch (IOException | StorageFailure e) {
            delete(directory);
            throw ErrorCode.OPERATION_FAILED.because("Cannot create a backup checkpoint in %s: %s", root, e);
        }
    }

    private Entry find(UUID lease, UUID file) {
        Checkpoint checkpoint = open.get(lease);
        Entry entry = checkpoint == null ? null : checkpoint.files().get(file);
        if (entry == null) {
            throw ErrorCode.NO_SUCH_KEY.because("This member has no checkpoint file %s for backup %s", file, lease);
        }
        keepAlive(lease);
        return entry;
    }

    /** Verifies a table's blocks for a backup that has no local copy, and returns the CRC32C of any file. */
    public long verify(UUID lease, UUID file) {
        Path path = find(lease, file).path();
        try (FileChannel in = FileChannel.open(path)) {
            if (TableFiles.isTable(path.toString())) {
                TableFiles.verifyUnmapped(path);
            }
            CRC32C crc = new CRC32C();
            ByteBuffer buffer = ByteBuffer.allocate(COPY_BYTES);
            while (in.read(buffer.clear()) >= 0) {
                crc.update(buffer.flip());
            }
            return crc.getValue();
        } catch (IOException e) {
            throw ErrorCode.OPERATION_FAILED.because(
                    "The checkpoint file %s is damaged. See docs/runbooks/damaged-file.md. Details: %s", path, e);
        }
    }

    /** Reads the next part of a file. Throws NoSuchKey if this member does not have the checkpoint. */
    public ByteBuffer read(UUID lease, UUID file, long offset, IntFunction<ByteBuffer> allocator) {
        Entry entry = find(lease, file);
        if (offset >= entry.size()) {
            throw ErrorCode.BAD_VALUE.because("Offset %d is past the end of checkpoint file %s", offset, file);
        }

        try (FileChannel in = FileChannel.open(entry.path())) {
            ByteBuffer data = allocator.apply((int) Math.min(READ_BYTES, entry.size() - offset));
            for (int at = 0; at < data.limit(); ) {
                int read = in.read(data.slice(at, Math.min(COPY_BYTES, data.limit() - at)), offset + at);
                if (read < 0) {
                    throw new EOFException("the file is shorter than listed");
                }
                at += read;
            }
            return data;
        } catch (IOException e) {
            throw ErrorCode.OPERATION_FAILED.because("Cannot read %s: %s", entry.path(), e);
        }
    }

    public void keepAlive(UUID lease) {
        Checkpoint checkpoint = open.get(lease);
        if (checkpoint != null) {
            checkpoint.usedNanos().set(clock.nanos());
        }
    }

    public void release(UUID lease) {
        Checkpoint checkpoint = open.remove(lease);
        if (checkpoint != null) {
            delete(checkpoint.directory());
        }
    }

    /** Deletes abandoned checkpoints, which keep obsolete table files on disk. */
    public void expire() {
        open.forEach((lease, checkpoint) -> {
            if (clock.nanos() - checkpoint.usedNanos().get() > IDLE_TIMEOUT_NANOS) {
                release(lease);
            }
        });
    }

    private static void delete(Path directory) {
        try {
            Directories.delete(directory);
        } catch (IOException e) {
            LogEvent.log(LOG.atWarn(), 20_000_320, "Cannot delete the backup checkpoint {directory}", directory, e);
        }
    }
}
