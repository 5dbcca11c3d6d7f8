package io.ostraka.undo.file;

import static io.ostraka.sync.client.Bsons.doc;

import io.ostraka.backup.archive.Archive;
import io.ostraka.core.file.Directories;
import io.ostraka.core.file.Durable;
import io.ostraka.sync.client.Bsons;
import io.ostraka.sync.client.Digest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.HexFormat;
import org.jspecify.annotations.NullMarked;

/** File operations with unchecked errors, which can run inside streams and retries. */
@NullMarked
public final class Io {
    /** An operation with a result. */
    public interface Call<T> {
        T call() throws IOException;
    }

    /** An operation without a result. */
    public interface Action {
        void run() throws IOException;
    }

    private Io() {}

    public static <T> T get(Call<T> operation) {
        try {
            return operation.call();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public static void run(Action operation) {
        try {
            operation.run();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns a directory, which is created durably and for its owner alone unless it exists. */
    public static Path directory(Path path) {
        run(() -> Archive.createPrivateDirectory(path));
        return path;
    }

    /** Returns a new directory, in place of any other. */
    public static Path emptyDirectory(Path path) {
        delete(path);
        return directory(path);
    }

    public static void delete(Path path) {
        run(() -> Directories.delete(path));
    }

    /** Renames atomically and durably. */
    public static void rename(Path from, Path to) {
        run(() -> {
            Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
            Durable.sync(to.toAbsolutePath().resolveSibling("."));
        });
    }

    /** Returns a file name that stands for any text, such as a namespace. */
    public static String nameOf(String text) {
        return HexFormat.of().toHexDigits(Digest.of(Bsons.encode(doc("", text))).high());
    }
}
