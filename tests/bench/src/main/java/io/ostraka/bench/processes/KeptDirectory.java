package io.ostraka.bench.processes;

import io.ostraka.core.file.Directories;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;

/** A directory for an embedded cluster, which syncs its writes only if it is given one. Close it after the cluster. */
@NullMarked
public record KeptDirectory(Path path) implements AutoCloseable {
    public static KeptDirectory create() {
        try {
            return new KeptDirectory(Files.createTempDirectory("ostraka-bench"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        try {
            Directories.delete(path);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
