package io.ostraka.storage.directory;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdCompressCtx;
import io.ostraka.core.bson.Bytes;
import io.ostraka.core.memory.SpillSpace;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Spills runs that are as large as a collection. A run is compressed, and divided into files that are deleted as they are read, so
 * its reader can store the rows in the space that they leave. Thread-safe.
 */
@NullMarked
public final class CompactSpill implements SpillSpace {
    private static final int BLOCK_BYTES = 64 << 10;
    private static final int FILE_BYTES = 2 << 20;
    /** A negative level omits entropy coding, which takes most of the time. */
    private static final int LEVEL = -1;

    private record File(Run blocks, long bytes) {}

    private final SpillSpace space;
    private final AtomicLong bytes = new AtomicLong();

    public CompactSpill(SpillSpace space) {
        this.space = space;
    }

    /** Returns the size of the runs' files. */
    public long bytes() {
        return bytes.get();
    }

    @Override
    public Writer begin() {
        return new RunWriter();
    }

    @Override
    public Rows rows() {
        return space.rows();
    }

    private void deleteFirst(Deque<File> files) {
        File file = files.removeFirst();
        bytes.addAndGet(-file.bytes());
        file.blocks().close();
    }

    private void deleteAll(Deque<File> files) {
        while (!files.isEmpty()) {
            deleteFirst(files);
        }
    }

    /** A block holds rows, each after its length. */
    private final class RunWriter implements Writer {
        private final ZstdCompressCtx compressor = new ZstdCompressCtx().setLevel(LEVEL);
        private Deque<File> files = new ArrayDeque<>();
        private @Nullable Writer file;
        private long fileBytes;
        private byte[] block = new byte[2 * BLOCK_BYTES];
        private int used;

        @Override
        public void add(byte[] row) {
            int end = used + Integer.BYTES + row.length;
            if (end > block.length) {
                block = Arrays.copyOf(block, end);
            }
            Bytes.putInt(block, used, row.length);
            System.arraycopy(row, 0, block, end - row.length, row.length);
            used = end;
            if (used >= BLOCK_BYTES) {
                writeBlock();
            }
        }

        private void writeBlock() {
            byte[] compressed = compressor.compress(Arrays.copyOf(block, used));
            used = 0;
            if (file == null) {
                file = space.begin();
            }
            file.add(compressed);
            fileBytes += compressed.length;
            if (fileBytes >= FILE_BYTES) {
                endFile();
            }
        }

        private void endFile() {
            if (file != null) {
                files.add(new File(file.end(), fileBytes));
                bytes.addAndGet(fileBytes);
                file = null;
                fileBytes = 0;
            }
        }

        @Override
        public Run end() {
            if (used > 0) {
                writeBlock();
            }
            endFile();
            Run run = new RunReader(files);
            files = new ArrayDeque<>();
            return run;
        }

        @Override
        public void close() {
            try (compressor;
                    Writer _ = file) {
                deleteAll(files);
            }
        }
    }

    private final class RunReader implements Run {
        private final Deque<File> files;
        private byte @Nullable [] block;
        private int at;

        RunReader(Deque<File> files) {
            this.files = files;
        }

        @Override
        public byte @Nullable [] next() {
            while (block == null && !files.isEmpty()) {
                byte[] compressed = files.getFirst().blocks().next();
                if (compressed == null) {
                    deleteFirst(files);
                } else {
                    block = Zstd.decompress(compressed, (int) Zstd.getFrameContentSize(compressed));
                    at = 0;
                }
            }
            if (block == null) {
                return null;
            }
            int start = at + Integer.BYTES;
            at = start + Bytes.getInt(block, at);
            byte[] row = Arrays.copyOfRange(block, start, at);
            if (at == block.length) {
                block = null;
            }
            return row;
        }

        @Override
        public void close() {
            deleteAll(files);
        }
    }
}
