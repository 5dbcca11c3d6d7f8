package io.ostraka.node.apply;

import io.ostraka.storage.Batch;
import io.ostraka.storage.Family;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * Truncates the logs that grow at their end and are deleted from their start, each identified by its lowest possible key.
 * It deletes only the part that it has not deleted before, because RocksDB splits n nested range tombstones of a memtable
 * into n²/2 fragments. After a restart, the first truncation covers the whole start once. Not thread-safe.
 */
@NullMarked
final class LogTruncator {
    private record Log(Family family, ByteBuffer start) {}

    /** For each log that has been truncated, a key below which it has no entry. */
    private final Map<Log, byte[]> fronts = new HashMap<>();

    /** Deletes a log's entries before {@code end}. */
    void truncate(Batch batch, Family family, byte[] start, byte[] end) {
        Log log = new Log(family, ByteBuffer.wrap(start));
        byte[] front = fronts.getOrDefault(log, start);
        if (Arrays.compareUnsigned(front, end) < 0) {
            batch.deleteRange(family, front, end);
            fronts.put(log, end);
        }
    }

    /** Deletes a whole log. A new one can then reuse its keys. */
    void delete(Batch batch, Family family, byte[] start, byte[] end) {
        truncate(batch, family, start, end);
        fronts.remove(new Log(family, ByteBuffer.wrap(start)));
    }

    /** Makes the next truncation include an entry that may be written below the truncated part's end. */
    void include(Family family, byte[] start, byte[] key) {
        fronts.computeIfPresent(
                new Log(family, ByteBuffer.wrap(start)),
                (_, front) -> Arrays.compareUnsigned(key, front) < 0 ? key : front);
    }
}
