package io.ostraka.server.cli;

import io.ostraka.core.file.Directories;
import io.ostraka.core.file.PrivateFiles;
import io.ostraka.core.log.LogEvent;
import io.ostraka.server.process.StartRefused;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.ValueLayout;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps a server's files from other local users. RocksDB and Ratis create their own files, so this needs the umask. */
@NullMarked
final class FilePermissions {
    private static final Logger LOG = LoggerFactory.getLogger("CONTROL");
    private static final int OWNER_ONLY = 0077;

    private FilePermissions() {}

    private static boolean isPosix() {
        return FileSystems.getDefault().supportedFileAttributeViews().contains("posix");
    }

    /** Makes every file that this process creates private. */
    @SuppressWarnings("restricted")
    static void restrictNewFiles() {
        if (!isPosix()) {
            return;
        }
        try {
            Linker linker = Linker.nativeLinker();
            linker.downcallHandle(
                            linker.defaultLookup().findOrThrow("umask"),
                            FunctionDescriptor.ofVoid(ValueLayout.JAVA_INT))
                    .invokeExact(OWNER_ONLY);
        } catch (Throwable e) {
            throw new StartRefused(
                    "Cannot set the umask: " + e + ". Use --setParameter honorSystemUmask=true to start anyway.");
        }
    }

    /** Makes the files of an earlier release private. Other entries of the data directory stay as they are. */
    static void restrictExisting(Path dbpath) {
        try {
            for (Path entry : Directories.list(dbpath, "db|raft|local|ostraka\\.(stamp|lock|created|pid)")) {
                if (!PrivateFiles.isPrivate(entry)) {
                    PrivateFiles.restrictTree(entry);
                }
            }
        } catch (IOException | UncheckedIOException e) {
            LogEvent.log(
                    LOG.atWarn(),
                    20_000_913,
                    "Other users may be able to read {directory}: {reason}",
                    dbpath,
                    e.toString());
        }
    }

    /** Lets every user read a file, as supervisors expect of a PID file. */
    static void publish(Path file) throws IOException {
        if (isPosix() && Files.isRegularFile(file) && PrivateFiles.isPrivate(file)) {
            Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r--r--"));
        }
    }
}
