package io.ostraka.replication.disk;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** One process's directory on an {@link EmulatedDisk}. It records each real operation in the {@link FileTree}. Thread-safe. */
@NullMarked
final class Mount {
    interface Operation<T> {
        T run() throws IOException;
    }

    private final EmulatedDisk disk;
    private final FileTree tree;
    private final Path directory;
    private volatile boolean detached;

    Mount(EmulatedDisk disk, FileTree tree, Path directory) {
        this.disk = disk;
        this.tree = tree;
        this.directory = directory;
    }

    EmulatedDisk disk() {
        return disk;
    }

    Path directory() {
        return directory;
    }

    Path relative(Path path) {
        return directory.relativize(path.toAbsolutePath().normalize());
    }

    void detach() {
        detached = true;
    }

    boolean isDetached() {
        return detached;
    }

    /** Runs a real operation and records it, so that a power cut sees both or neither. */
    <T> T apply(Operation<T> real, Consumer<FileTree> record) throws IOException {
        if (detached) {
            return real.run();
        }
        synchronized (disk) {
            T result = real.run();
            if (!detached) {
                record.accept(tree);
            }
            return result;
        }
    }

    FileChannel open(Path path, Set<? extends OpenOption> options, Operation<FileChannel> real) throws IOException {
        Path name = relative(path);
        boolean writes = options.contains(StandardOpenOption.WRITE) || options.contains(StandardOpenOption.APPEND);
        synchronized (disk) {
            FileChannel channel = apply(real, _ -> {
                if (writes && tree.find(name) == null) {
                    tree.link(name, new CachedFile());
                } else if (writes
                        && options.contains(StandardOpenOption.TRUNCATE_EXISTING)
                        && tree.find(name) instanceof CachedFile file) {
                    tree.truncate(file, 0, name);
                }
            });
            CachedFile file = tree.find(name) instanceof CachedFile found ? found : null;
            return new RecordingChannel(channel, this, file, name, options);
        }
    }

    void sync(@Nullable CachedFile file) throws IOException {
        disk.sync(this, file);
    }
}
