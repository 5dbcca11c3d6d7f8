package io.ostraka.acceptance.support;

import io.ostraka.core.file.Directories;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileReader;
import org.rocksdb.SstFileReaderIterator;

/** Searches the files of running servers for a marker, also inside RocksDB's compressed tables. */
public final class MarkedFiles {
    private MarkedFiles() {}

    /** Returns the files that contain an ASCII text. */
    public static List<Path> with(Path root, String marker) {
        if (Files.isDirectory(root)) {
            try {
                return Directories.list(root, ".*").stream()
                        .flatMap(child -> with(child, marker).stream())
                        .toList();
            } catch (IOException deletedMeanwhile) {
                return List.of();
            }
        }
        try {
            return contains(Files.readAllBytes(root), marker)
                            || (root.toString().endsWith(".sst") && inTable(root, marker))
                    ? List.of(root)
                    : List.of();
        } catch (NoSuchFileException deletedMeanwhile) {
            return List.of();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static boolean inTable(Path table, String marker) {
        try (Options options = new Options();
                SstFileReader reader = new SstFileReader(options);
                ReadOptions read = new ReadOptions()) {
            reader.open(table.toString());
            try (SstFileReaderIterator rows = reader.newIterator(read)) {
                for (rows.seekToFirst(); rows.isValid(); rows.next()) {
                    if (contains(rows.key(), marker) || contains(rows.value(), marker)) {
                        return true;
                    }
                }
            }
            return false;
        } catch (RocksDBException unfinishedOrDeleted) {
            return false;
        }
    }

    private static boolean contains(byte[] bytes, String marker) {
        return new String(bytes, StandardCharsets.ISO_8859_1).contains(marker);
    }
}
