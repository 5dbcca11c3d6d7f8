package io.ostraka.storage;

import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.rocksdb.RocksDBException;

/** The table files of one level of a column family. RocksDB rounds their size to megabytes. */
@NullMarked
record LevelSize(long files, long bytes) {
    private static final Pattern ROW = Pattern.compile("(?m)^ *\\d+ +(\\d+) +(\\d+)$");

    /** Returns all levels from level 0 down, without fetching each file's metadata. */
    static List<LevelSize> of(StoreHandles store, Family family) throws RocksDBException {
        return ROW.matcher(store.database().getProperty(store.handle(family), "rocksdb.levelstats"))
                .results()
                .map(row -> new LevelSize(Long.parseLong(row.group(1)), Long.parseLong(row.group(2)) << 20))
                .toList();
    }

    /** Returns the largest input of a compaction from level 0: all of it, and all of the level that it is merged into. */
    static long level0CompactionBytes(StoreHandles store, Family family) throws RocksDBException {
        List<LevelSize> levels = of(store, family);
        int base = (int) store.database().getLongProperty(store.handle(family), "rocksdb.base-level");
        return levels.getFirst().bytes() + levels.get(base).bytes();
    }
}
