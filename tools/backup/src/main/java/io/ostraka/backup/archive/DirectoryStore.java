package io.ostraka.backup.archive;

import io.ostraka.core.file.Directories;
import io.ostraka.core.file.Durable;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;
import java.util.function.ObjLongConsumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** Stores objects as the files of a local directory. */
@NullMarked
public record DirectoryStore(Path root) implements ObjectStore {
    @Override
    public String locate(String name) {
        return root.resolve(name).toString();
    }

    @Override
    public void list(String prefix, ObjLongConsumer<String> visitor) throws IOException {
        String directory = prefix.substring(0, prefix.lastIndexOf('/') + 1);
        for (Path file :
                Directories.list(root.resolve(directory), Pattern.quote(prefix.substring(directory.length())) + ".*")) {
            visitor.accept(directory + file.getFileName(), file.toFile().length());
        }
    }

    @Override
    public boolean exists(String name) {
        return Files.exists(root.resolve(name));
    }

    @Override
    public List<String> directories() throws IOException {
        return Directories.list(root, ".*").stream()
                .filter(Files::isDirectory)
                .map(path -> String.valueOf(path.getFileName()))
                .toList();
    }

    @Override
    public InputStream read(String name) throws IOException {
        return Files.newInputStream(root.resolve(name));
    }

    @Override
    public void write(String name, long size, Content content) throws IOException {
        Path file = root.resolve(name).toAbsolutePath();
        // Two replica sets can have the same table file.
        Path partial = root.resolve(name + "." + Thread.currentThread().threadId() + ".partial");
        try {
            try (OutputStream out = new BufferedOutputStream(Files.newOutputStream(partial), StoredFile.BUFFER_BYTES)) {
                content.writeTo(out);
            }
            Durable.sync(partial);
            Files.move(partial, file, StandardCopyOption.ATOMIC_MOVE);
            Durable.sync(file.resolveSibling("."));
        } finally {
            Files.deleteIfExists(partial);
        }
    }

    @Override
    public void delete(List<String> names) throws IOException {
        for (String name : names) {
            Files.deleteIfExists(root.resolve(name));
        }
    }

    @Override
    public void createDirectory(String name) throws IOException {
        Archive.createPrivateDirectory(root.resolve(name));
    }

    @Override
    public void deleteDirectory(String name) throws IOException {
        Directories.delete(root.resolve(name));
        Durable.sync(root);
    }

    @Override
    public Closeable lock() throws IOException {
        if (!exists(LOCK)) {
            Archive.requireEmpty(root);
        }
        Archive.createPrivateDirectory(root);
        FileChannel channel = FileChannel.open(root.resolve(LOCK), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        try {
            if (channel.tryLock() == null) {
                throw new OverlappingFileLockException();
            }
            return channel;
        } catch (OverlappingFileLockException e) {
            channel.close();
            throw new BackupException("Another backup is writing to " + root, e);
        }
    }

    @Override
    public Optional<Path> plainDirectory() {
        return Optional.of(root);
    }

    @Override
    public boolean contains(Path path) {
        return path.toAbsolutePath()
                .normalize()
                .startsWith(root.toAbsolutePath().normalize());
    }
}
