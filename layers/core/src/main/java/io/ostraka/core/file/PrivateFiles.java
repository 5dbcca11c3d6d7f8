package io.ostraka.core.file;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashSet;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Files that only their owner may access. File systems without POSIX permissions are not checked. */
@NullMarked
public final class PrivateFiles {
    private PrivateFiles() {}

    public static boolean isPrivate(Path file) throws IOException {
        return !file.getFileSystem().supportedFileAttributeViews().contains("posix")
                || PosixFilePermissions.fromString("rwx------").containsAll(Files.getPosixFilePermissions(file));
    }

    /** Writes a file atomically and durably. Other users cannot open it at any point. */
    public static void write(Path file, String text) throws IOException {
        Path directory = Objects.requireNonNull(file.toAbsolutePath().getParent());
        // The JDK creates temporary files with mode 600.
        Path next = Files.createTempFile(directory, "private", ".new");
        Files.writeString(next, text, StandardCharsets.UTF_8);
        Durable.sync(next);
        Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
        Durable.sync(directory);
    }

    /** Durably creates a directory that only its owner can enter, unless it exists. */
    public static void createDirectory(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            restrict(Durable.createDirectories(directory));
        }
    }

    /** Removes the permissions of the group and of other users. */
    public static void restrict(Path file) throws IOException {
        if (!isPrivate(file)) {
            var permissions = new HashSet<>(Files.getPosixFilePermissions(file));
            permissions.retainAll(PosixFilePermissions.fromString("rwx------"));
            Files.setPosixFilePermissions(file, permissions);
        }
    }

    /** Restricts a directory after everything in it, so that a private directory shows that the work is complete. */
    public static void restrictTree(Path root) throws IOException {
        try (Stream<Path> files = Files.walk(root)) {
            for (Path file : files.toList().reversed()) {
                restrict(file);
            }
        }
    }
}
