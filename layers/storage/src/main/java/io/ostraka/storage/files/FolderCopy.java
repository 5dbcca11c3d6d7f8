package io.ostraka.storage.files;

import io.ostraka.core.file.Directories;
import io.ostraka.core.file.Durable;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import org.jspecify.annotations.NullMarked;

/** Replaces a store's directory with a copy of a checkpoint. The previous store is kept until the new one has opened. */
@NullMarked
public final class FolderCopy {
    private FolderCopy() {}

    /** Replaces a closed store. Table files are immutable and therefore linked; other files are copied. */
    public static void replace(Path store, Path checkpoint) throws IOException {
        StoreIntegrity.check(checkpoint);
        Path next = sibling(store, ".next");
        Files.createDirectories(next);
        for (Path file : Directories.list(checkpoint, ".*(?<!\\.md5)")) {
            Path target = next.resolve(checkpoint.relativize(file));
            if (!file.toString().endsWith(".sst") || !link(file, target)) {
                Files.copy(file, target);
                Durable.sync(target);
            }
        }
        Durable.sync(next);
        rename(store, sibling(store, ".previous"));
        rename(next, store);
    }

    /** Deletes the previous store after its replacement has opened. */
    public static void commit(Path store) throws IOException {
        rename(sibling(store, ".previous"), sibling(store, ".next"));
        Directories.delete(sibling(store, ".next"));
    }

    /** Rolls back a replacement that was not committed. Replication repeats it from the checkpoint. */
    public static void recover(Path store) throws IOException {
        Directories.delete(sibling(store, ".next"));
        if (Files.exists(sibling(store, ".previous"))) {
            Directories.delete(store);
            rename(sibling(store, ".previous"), store);
        }
    }

    private static Path sibling(Path store, String suffix) {
        return store.resolveSibling(store.getFileName() + suffix);
    }

    private static void rename(Path from, Path to) throws IOException {
        Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
        Durable.sync(to.resolveSibling("."));
    }

    private static boolean link(Path file, Path target) throws IOException {
        try {
            Files.createLink(target, file);
            return true;
        } catch (UnsupportedOperationException | FileSystemException unsupported) {
            return false;
        }
    }
}
