package io.ostraka.storage;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDB;

/** Remembers the table sizes in the manifest, which RocksDB reports only all at once and under its mutex. Thread-safe. */
@NullMarked
final class TableSizes {
    private final Map<String, Long> sizes = new HashMap<>();
    private @Nullable RocksDB source;

    /** Whether the store in {@code directory} has a table with this file's name, but recorded another size for it. */
    synchronized boolean differs(RocksDB store, Path directory, Path file) {
        String name = String.valueOf(file.getFileName());
        // A resync reuses file names.
        if (!store.equals(source) || (!sizes.containsKey(name) && Files.exists(directory.resolve(name)))) {
            source = store;
            sizes.clear();
            store.getLiveFilesMetaData()
                    .forEach(table -> sizes.put(table.fileName().substring(1), table.size()));
        }
        Long recorded = sizes.get(name);
        return recorded != null && recorded != file.toFile().length();
    }
}
