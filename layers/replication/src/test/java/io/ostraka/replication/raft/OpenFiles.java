package io.ostraka.replication.raft;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/** Lists this process's file descriptors, on Linux. */
public final class OpenFiles {
    private OpenFiles() {}

    /** Returns the open files that have a name and are below a directory. */
    public static List<Path> named(String name, Path directory) {
        List<Path> open = new ArrayList<>();
        for (File descriptor : Objects.requireNonNull(new File("/proc/self/fd").listFiles())) {
            Path file = target(descriptor.toPath());
            if (file.startsWith(directory) && file.endsWith(name)) {
                open.add(file);
            }
        }
        return open;
    }

    private static Path target(Path descriptor) {
        try {
            return Files.readSymbolicLink(descriptor);
        } catch (IOException e) {
            return descriptor; // It was closed meanwhile.
        }
    }
}
