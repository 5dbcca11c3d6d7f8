package io.ostraka.core.file;

import java.io.File;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;

/** Writes that stand once they return. */
public final class Durable {
    private Durable() {}

    /** Replaces a file at once: after a crash it is the old or the new one, and after return the new one for good. */
    public static void replace(Path file, String text) throws IOException {
        Path next = file.resolveSibling(file.getFileName() + ".new");
        Files.writeString(next, text, StandardCharsets.UTF_8);
        sync(next);
        Files.move(next, file, StandardCopyOption.REPLACE_EXISTING, StandardCopyOption.ATOMIC_MOVE);
        sync(file.getParent());
    }

    /** Creates a directory and its missing ancestors, {@linkplain #syncParent syncs the parent} of each, and returns it. */
    public static Path createDirectories(Path directory) throws IOException {
        List<Path> missing = missingDirectories(directory);
        Files.createDirectories(directory);
        for (Path created : missing) {
            syncParent(created);
        }
        return directory;
    }

    /** Returns a path and its ancestors as far as they do not exist, outermost first. */
    static List<Path> missingDirectories(Path directory) {
        List<Path> missing = new ArrayList<>();
        for (Path path = directory.toAbsolutePath(); path != null && !Files.exists(path); path = path.getParent()) {
            missing.addFirst(path);
        }
        return missing;
    }

    /** Makes the name of a file or directory durable. Does nothing if the process may not read the parent directory. */
    public static void syncParent(Path path) throws IOException {
        Path parent = path.toAbsolutePath().getParent();
        try {
            if (parent != null) {
                sync(parent);
            }
        } catch (AccessDeniedException _) {
            // Creating an entry needs no read permission, but opening the directory for a sync does.
        }
    }

    /** Has a file's bytes, or a folder's names, reach the disk. */
    public static void sync(Path path) throws IOException {
        boolean windows = File.separatorChar == '\\';
        if (windows && Files.isDirectory(path)) {
            return; // a directory cannot be opened there, and needs no sync
        }
        try (FileChannel channel =
                FileChannel.open(path, Files.isDirectory(path) ? StandardOpenOption.READ : StandardOpenOption.WRITE)) {
            channel.force(true);
        }
    }
}
