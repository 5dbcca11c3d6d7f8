package io.ostraka.replication.disk;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.NullMarked;

/** A file's contents in the page cache and on the disk. Guarded by its {@link EmulatedDisk}. */
@NullMarked
final class CachedFile implements FileTree.Node {
    static final int PAGE = 4096;
    private static final byte[] ZEROS = new byte[PAGE];

    /** Contents that share their pages with their copies, so a page never changes. */
    private static final class Pages {
        final Map<Integer, byte[]> nonZero = new HashMap<>();
        long size;

        byte[] get(int page) {
            return nonZero.getOrDefault(page, ZEROS);
        }

        void put(int page, byte[] bytes) {
            if (Arrays.equals(bytes, ZEROS)) {
                nonZero.remove(page);
            } else {
                nonZero.put(page, bytes);
            }
        }

        void truncate(long length) {
            size = Math.min(size, length);
            int last = (int) (size / PAGE);
            nonZero.keySet().removeIf(page -> page > last);
            byte[] bytes = get(last).clone();
            Arrays.fill(bytes, (int) (size % PAGE), PAGE, (byte) 0);
            put(last, bytes);
        }

        Pages copy() {
            Pages copy = new Pages();
            copy.nonZero.putAll(nonZero);
            copy.size = size;
            return copy;
        }
    }

    private Pages cached = new Pages();
    private final Pages stored = new Pages();
    private BitSet dirty = new BitSet();

    void write(long position, ByteBuffer bytes) {
        long at = position;
        while (bytes.hasRemaining()) {
            int page = (int) (at / PAGE);
            int offset = (int) (at % PAGE);
            int length = Math.min(bytes.remaining(), PAGE - offset);
            byte[] changed = cached.get(page).clone();
            bytes.get(changed, offset, length);
            cached.put(page, changed);
            dirty.set(page);
            at += length;
            cached.size = Math.max(cached.size, at);
        }
    }

    long size() {
        return cached.size;
    }

    /** Shortens the file, and returns the change for the journal. If that is lost, so are the writes after it. */
    FileTree.Change truncate(long length, String name) {
        Pages before = cached.copy();
        BitSet dirtyBefore = (BitSet) dirty.clone();
        cached.truncate(length);
        return new FileTree.Change("truncation of " + name, () -> stored.truncate(length), () -> {
            cached = before;
            dirty = dirtyBefore;
        });
    }

    void sync() {
        dirty.stream().forEach(page -> stored.put(page, cached.get(page)));
        stored.size = cached.size;
        dirty.clear();
    }

    /** Marks the first dirty page and some others as clean without writing them. */
    void dropDirtyPages(RandomGenerator random) {
        int[] pages = dirty.stream().toArray();
        for (int i = 0; i < pages.length; i++) {
            if (i == 0 || random.nextBoolean()) {
                dirty.clear(pages[i]);
            }
        }
    }

    /** Writes some of the dirty blocks, and empties the page cache. */
    void cut(PowerCut cut, String name) {
        if (cached.size > stored.size && !cut.losesMetadata("growth of " + name)) {
            stored.size = cached.size;
        }
        int block = cut.blockBytes();
        for (int page : dirty.stream().toArray()) {
            byte[] written = cached.get(page);
            byte[] kept = stored.get(page).clone();
            for (int at = 0; at < PAGE; at += block) {
                if (!Arrays.equals(written, at, at + block, kept, at, at + block) && !cut.losesBlock(name)) {
                    System.arraycopy(written, at, kept, at, block);
                }
            }
            stored.put(page, kept);
        }
        stored.truncate(stored.size);
        cached = stored.copy();
        dirty.clear();
    }

    /** Writes the cached contents to a real file. */
    void writeTo(Path path) throws IOException {
        try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
            for (Map.Entry<Integer, byte[]> page : cached.nonZero.entrySet()) {
                file.seek((long) page.getKey() * PAGE);
                file.write(page.getValue());
            }
            file.setLength(cached.size);
        }
    }
}
