package io.ostraka.security.audit;

import io.ostraka.core.file.Durable;
import io.ostraka.core.file.LogFiles;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.NullMarked;

/**
 * The file of the audit log. It is opened for each line, so renaming it rotates it. A file with new lines also stays open until
 * the next sync, which therefore reaches it under any name. Thread-safe.
 */
@NullMarked
final class AuditFile {
    /** Syncs an open file. Tests observe and stall it. */
    @FunctionalInterface
    interface Disk {
        void sync(FileChannel file) throws IOException;
    }

    /** An open file, and the path without symbolic links under which it was opened. */
    private record Unsynced(FileChannel channel, Path realPath) {}

    private final Path path;
    private final Disk disk;

    /** Guards appending and {@link #unsynced}. No sync holds it. */
    private final ReentrantLock lock = new ReentrantLock();

    /** The files with new lines, by their identity in the file system. */
    private final Map<Object, Unsynced> unsynced = new LinkedHashMap<>();

    /** Creates the file unless it exists. Throws if it cannot be written. */
    AuditFile(Path path, Disk disk) throws IOException {
        this.path = path;
        this.disk = disk;
        append("");
    }

    void append(String line) throws IOException {
        lock.lock();
        try {
            if (Files.notExists(path)
                    && path.getFileSystem().supportedFileAttributeViews().contains("posix")) {
                Files.createFile(
                        path, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
            }
            // A rotation can happen just before or just after the write.
            keepOpen();
            Files.writeString(
                    path,
                    LogFiles.missingNewline(path) + line,
                    StandardCharsets.UTF_8,
                    StandardOpenOption.CREATE,
                    StandardOpenOption.APPEND);
            keepOpen();
        } finally {
            lock.unlock();
        }
    }

    /** Adds the file that has the path now to the next sync. A pipe or a terminal cannot be synced. */
    private void keepOpen() throws IOException {
        try {
            BasicFileAttributes file = Files.readAttributes(path, BasicFileAttributes.class);
            Object identity = Objects.requireNonNullElse(file.fileKey(), file.creationTime());
            if (file.isRegularFile() && !unsynced.containsKey(identity)) {
                Path realPath = path.toRealPath();
                unsynced.put(identity, new Unsynced(FileChannel.open(path, StandardOpenOption.APPEND), realPath));
            }
        } catch (NoSuchFileException _) {
            // The file was renamed, and the next write creates another.
        }
    }

    /** Syncs the files that have new lines, and their names. After a failure, it still syncs the other files. */
    void sync() throws IOException {
        IOException failure = null;
        for (Unsynced file : takeUnsynced()) {
            try (FileChannel channel = file.channel()) {
                disk.sync(channel);
                // A tool that rotates the file may have created it, so any file can be new.
                Durable.syncParent(file.realPath());
            } catch (IOException e) {
                failure = e;
            }
        }
        if (failure != null) {
            throw failure;
        }
    }

    private List<Unsynced> takeUnsynced() {
        lock.lock();
        try {
            List<Unsynced> files = List.copyOf(unsynced.values());
            unsynced.clear();
            return files;
        } finally {
            lock.unlock();
        }
    }
}
