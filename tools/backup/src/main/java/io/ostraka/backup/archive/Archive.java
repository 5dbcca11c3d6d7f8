package io.ostraka.backup.archive;

import io.ostraka.core.file.Directories;
import io.ostraka.core.file.Durable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** A directory with the backups of one deployment. */
@NullMarked
public record Archive(Path root) {
    private static final String LOCK = "ostraka.backup";

    public Path files() {
        return root.resolve("files");
    }

    public Path path(StoredFile file) {
        return files().resolve(file.storedName());
    }

    /** Lists the directories of all backups, finished or not, oldest first. */
    public List<Path> backups() throws IOException {
        return Directories.list(root, "\\d{8}");
    }

    public List<Path> requireBackups() throws IOException {
        List<Path> all = backups();
        if (all.isEmpty()) {
            throw new BackupException(root + " contains no backup");
        }
        return all;
    }

    /** Returns the readable manifests, oldest first, and reports the others. */
    public List<Manifest> manifests(Consumer<BackupException> unreadable) throws IOException {
        List<Manifest> all = new ArrayList<>();
        for (Path backup : backups()) {
            try {
                all.add(Manifest.read(backup));
            } catch (BackupException e) {
                unreadable.accept(e);
            }
        }
        return all;
    }

    /** Creates the archive if necessary, and excludes other writers until the result is closed. */
    public FileChannel lock() throws IOException {
        if (!Files.exists(root.resolve(LOCK))) {
            requireEmpty(root);
        }
        createPrivateDirectory(root);
        FileChannel channel = FileChannel.open(root.resolve(LOCK), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        try {
            if (channel.tryLock() == null) {
                throw new OverlappingFileLockException();
            }
            createPrivateDirectory(files());
            return channel;
        } catch (OverlappingFileLockException e) {
            channel.close();
            throw new BackupException("Another backup is writing to " + root, e);
        }
    }

    public Path createBackup() throws IOException {
        List<Path> all = backups();
        int last = all.isEmpty()
                ? 0
                : Integer.parseInt(String.valueOf(all.getLast().getFileName()));
        Path directory = root.resolve(String.format(Locale.ROOT, "%08d", last + 1));
        createPrivateDirectory(directory);
        return directory;
    }

    /** Deletes unfinished backups, all but the newest {@code keep} finished ones, and the files that none needs. */
    public void prune(int keep) throws IOException {
        int kept = 0;
        for (Path backup : backups().reversed()) {
            if (kept < keep && Files.exists(backup.resolve(Manifest.FILE))) {
                kept++;
            } else {
                Files.deleteIfExists(backup.resolve(Manifest.FILE));
                Directories.delete(backup);
            }
        }
        Durable.sync(root);
        List<Manifest> readable = manifests(_ -> {});
        // An unreadable manifest may need any file.
        if (readable.size() == kept) {
            Set<Path> needed = readable.stream()
                    .flatMap(manifest -> manifest.files().stream())
                    .map(this::path)
                    .collect(Collectors.toSet());
            for (Path file : Directories.list(files(), ".*")) {
                if (!needed.contains(file)) {
                    Files.delete(file);
                }
            }
        }
    }

    public static void requireEmpty(Path directory) throws IOException {
        if ((Files.exists(directory) && !Files.isDirectory(directory))
                || !Directories.list(directory, "(?!lost\\+found$).*").isEmpty()) {
            throw new BackupException(directory + " is not an empty directory. Choose an empty or new one.");
        }
    }

    /** Creates a directory that only its owner can read, because backups contain password hashes. */
    public static void createPrivateDirectory(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            Files.createDirectories(directory);
            if (directory.getFileSystem().supportedFileAttributeViews().contains("posix")) {
                Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwx------"));
            }
            Durable.sync(directory.toAbsolutePath().resolveSibling("."));
        }
    }
}
