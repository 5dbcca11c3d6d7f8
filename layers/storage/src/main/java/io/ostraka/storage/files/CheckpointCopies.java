package io.ostraka.storage.files;

import java.io.File;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Tracks the running checkpoints that copy their tables to another volume, at most one per directory. Thread-safe. */
@NullMarked
public final class CheckpointCopies {
    private final Map<Long, Copy> running = new ConcurrentHashMap<>();
    private final AtomicLong lastId = new AtomicLong();

    private record Copy(File target, long bytes) {
        /** RocksDB builds a checkpoint in a directory with the suffix {@code .tmp}. */
        long remainingBytes() {
            long written = list(target)
                    .filter(entry -> entry.getName().endsWith(".tmp"))
                    .flatMap(CheckpointCopies::list)
                    .mapToLong(File::length)
                    .sum();
            return Math.max(0, bytes - written);
        }
    }

    /** Registers a copy into a new subdirectory of {@code target}, and returns its ID, which is positive. */
    public long begin(Path target, long bytes) {
        long id = lastId.incrementAndGet();
        running.put(id, new Copy(target.toFile(), bytes));
        return id;
    }

    public void end(long id) {
        running.remove(id);
    }

    /** Returns the bytes that the copies have yet to write. */
    public long remainingBytes() {
        return running.values().stream().mapToLong(Copy::remainingBytes).sum();
    }

    /** Returns how far the copies will lower the least free space of a member's volumes. */
    public long reservedBytes(LongSupplier leastFreeBytes) {
        long remaining = remainingBytes();
        return running.values().stream()
                .mapToLong(copy -> leastFreeBytes.getAsLong() - (copy.target().getUsableSpace() - remaining))
                .reduce(0, Math::max);
    }

    /** Tolerates concurrent renames. */
    private static Stream<File> list(File directory) {
        File[] entries = directory.listFiles();
        return entries == null ? Stream.empty() : Stream.of(entries);
    }
}
