package io.ostraka.server.process;

import io.ostraka.core.file.PrivateFiles;
import io.ostraka.core.memory.SpillSpace;
import io.ostraka.node.member.FolderSpill;
import io.ostraka.storage.StorageLimits;
import io.ostraka.storage.directory.DiskMonitor;
import io.ostraka.storage.directory.SpillFolder;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The temporary files of a router's queries. They leave a member's default disk reserve free. Thread-safe. */
@NullMarked
final class RouterSpill implements SpillSpace, AutoCloseable {
    private @Nullable Opened opened;

    private record Opened(SpillFolder files, Closeable directory) {
        static Opened in(Path directory, Closeable release) {
            DiskMonitor monitor = DiskMonitor.of(directory, StorageLimits.DEFAULT.diskReserveBytes());
            return new Opened(SpillFolder.open(directory, monitor), release);
        }
    }

    private RouterSpill(@Nullable Opened opened) {
        this.opened = opened;
    }

    /** Spills to a private temporary directory, which is created on first use. */
    static RouterSpill temporary() {
        return new RouterSpill(null);
    }

    /** Locks a directory and deletes the files that a killed router left there, or throws {@link StartRefused}. */
    static RouterSpill in(Path parent) {
        Path directory = parent.resolve("ostraka-mongos");
        try {
            PrivateFiles.createDirectory(directory);
            FileChannel lock =
                    FileChannel.open(directory.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
            if (lock.tryLock() == null) {
                lock.close();
                throw new StartRefused(
                        "The spill directory " + parent + " is in use by another router. Give each router its own "
                                + RouterProcess.SPILL_VARIABLE + ".");
            }
            return new RouterSpill(Opened.in(directory, lock));
        } catch (IOException e) {
            throw new StartRefused(
                    "Cannot use the spill directory " + parent + " (" + RouterProcess.SPILL_VARIABLE + "): " + e);
        }
    }

    private synchronized SpillSpace space() {
        if (opened == null) {
            try {
                Path directory = Files.createTempDirectory("ostraka-mongos-");
                opened = Opened.in(directory, () -> Files.deleteIfExists(directory));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        return new FolderSpill(opened.files());
    }

    @Override
    public Writer begin() {
        return space().begin();
    }

    @Override
    public Rows rows() {
        return space().rows();
    }

    @Override
    public synchronized void close() {
        if (opened != null) {
            opened.files().close();
            try {
                opened.directory().close();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
