package io.ostraka.backup.archive;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Writes a redo log to a store that cannot append. A small last segment is replaced by a longer one, so an idle log has few. */
@NullMarked
final class SegmentWriter implements RedoWriter {
    private static final int MIN_BYTES = 32 << 10;
    private static final int FULL_BYTES = 2_000_000;

    private final RedoFile file;
    private final List<byte[]> tail = new ArrayList<>();
    private long tailOffset;
    private long tailBytes;

    SegmentWriter(RedoFile file, long length) throws IOException {
        this.file = file;
        tailOffset = length;
        file.store()
                .delete(file.segments().stream()
                        .filter(segment -> segment.offset() >= length)
                        .map(segment -> file.segmentName(segment.offset()))
                        .toList());
    }

    @Override
    public void append(byte[] data) throws IOException {
        tail.add(data);
        tailBytes += data.length;
        if (tailBytes >= FULL_BYTES) {
            sync();
        }
    }

    @Override
    public void sync() throws IOException {
        if (tailBytes == 0) {
            return;
        }
        file.store().write(file.segmentName(tailOffset), tailBytes, out -> {
            for (byte[] data : tail) {
                out.write(data);
            }
        });
        if (tailBytes >= MIN_BYTES) {
            tailOffset += tailBytes;
            tailBytes = 0;
            tail.clear();
        }
    }
}
