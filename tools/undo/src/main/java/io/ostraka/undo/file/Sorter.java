package io.ostraka.undo.file;

import io.ostraka.node.member.FolderSpill;
import io.ostraka.query.sort.KeyedRuns;
import io.ostraka.storage.directory.SpillFolder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Sorts small rows by key in bounded memory. Rows with equal keys keep their order. Single-use. */
@NullMarked
public final class Sorter implements AutoCloseable {
    private static final long MEMORY_BYTES = 16 << 20;
    private static final int ROW_OVERHEAD_BYTES = 64;

    private final long memoryBytes;
    private final SpillFolder folder;
    private final KeyedRuns runs;
    private final List<KeyedRuns.Row> rows = new ArrayList<>();
    private long bytes;

    /** Spills to a directory that nothing else uses meanwhile. */
    public Sorter(Path directory) {
        this(directory, MEMORY_BYTES);
    }

    Sorter(Path directory, long memoryBytes) {
        this.memoryBytes = memoryBytes;
        folder = SpillFolder.open(Io.directory(directory), Long.MAX_VALUE);
        runs = new KeyedRuns(new FolderSpill(folder), () -> {});
    }

    public void add(byte[] key, byte[] value) {
        rows.add(new KeyedRuns.Row(key, value));
        bytes += ROW_OVERHEAD_BYTES + key.length + value.length;
        if (bytes >= memoryBytes) {
            runs.add(sortedInMemory());
            rows.clear();
            bytes = 0;
            runs.compact();
        }
    }

    public Iterator<KeyedRuns.Row> sorted() {
        return runs.merged(sortedInMemory());
    }

    private Iterator<KeyedRuns.Row> sortedInMemory() {
        rows.sort(Comparator.comparing(KeyedRuns.Row::key, Arrays::compareUnsigned));
        return rows.iterator();
    }

    @Override
    public void close() {
        runs.close();
        folder.close();
    }
}
