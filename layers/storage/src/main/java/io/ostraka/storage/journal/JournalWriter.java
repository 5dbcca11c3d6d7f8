package io.ostraka.storage.journal;

import io.ostraka.core.check.Check;
import io.ostraka.core.file.Directories;
import io.ostraka.core.file.Durable;
import io.ostraka.core.memory.SharedJvm;
import io.ostraka.storage.Engine;
import io.ostraka.storage.StorageFailure;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A write-ahead log of consecutively numbered entries, for batches that bypass RocksDB's. A segment is reused once the
 * table files contain its entries. After a crash, {@link JournalReader} returns the rest. Only {@link #trim} may run beside other calls.
 */
@NullMarked
public final class JournalWriter {
    static final String SEGMENT_NAMES = "\\d{20}\\.journal";

    /** Names the newest segment, so that its loss is noticed. It is not synced and may name an older one. */
    static final String NEWEST = "ostraka.segment";

    private static final String UNNAMED = "new.journal";

    private static final long MAX_SEGMENT_BYTES = 16 << 20;
    private static final int MIN_SEGMENTS = 8;

    private final Engine engine;
    private final Path directory;
    private final LongSupplier flushedIndex;
    private final long segmentBytes;
    private final ByteBuffer buffer = JournalSegment.newBuffer();

    /** The first index of each segment, ascending. */
    private final List<Long> segments = new ArrayList<>();

    private @Nullable JournalSegment current;
    private long nextIndex;

    /**
     * Prepares a journal in an engine's directory, which must have none.
     *
     * @param flushedIndex returns the last entry that the table files contain
     */
    public JournalWriter(Engine engine, LongSupplier flushedIndex) {
        this.engine = engine;
        this.flushedIndex = flushedIndex;
        directory = engine.folder();
        segmentBytes = Math.min(MAX_SEGMENT_BYTES, engine.limits().journalBytes() / MIN_SEGMENTS);
    }

    static String name(long firstIndex) {
        String digits = Long.toUnsignedString(firstIndex);
        return "0".repeat(20 - digits.length()) + digits + ".journal";
    }

    private Path path(long firstIndex) {
        return directory.resolve(name(firstIndex));
    }

    /** Appends one record with consecutive entries and syncs it. Consumes the buffers, which must be on the heap. */
    public void append(long firstIndex, int entries, List<ByteBuffer> body) {
        Check.that(nextIndex == 0 || firstIndex == nextIndex, "journal entries are consecutive");
        try {
            JournalSegment segment = current;
            if (segment == null || segment.usedBytes() >= segmentBytes) {
                segment = startSegment(firstIndex);
            }
            segment.append(firstIndex, entries, body);
            nextIndex = firstIndex + entries;
        } catch (IOException e) {
            throw engine.fail("Cannot write to the journal in " + directory, e);
        }
    }

    private synchronized JournalSegment startSegment(long firstIndex) throws IOException {
        closeSegment();
        JournalSegment segment =
                JournalSegment.create(takeSpare(), path(firstIndex), firstIndex, buffer, engine.syncsWrites());
        current = segment;
        segments.add(firstIndex);
        Files.writeString(directory.resolve(NEWEST), name(firstIndex));
        return segment;
    }

    /** Returns the oldest segment if it is obsolete, or else a new file. Keeps the journal near its limit. */
    private Path takeSpare() throws IOException {
        long maxSegments = SharedJvm.logShare(engine.limits().journalBytes()) / segmentBytes;
        long flushed = recordFlushed();
        while (segments.size() > maxSegments && segments.get(2) <= flushed + 1) {
            Files.delete(path(segments.removeFirst()));
        }
        if (segments.size() >= 2 && segments.get(1) <= flushed + 1) {
            return path(segments.removeFirst());
        }
        if (segments.size() >= maxSegments) {
            engine.startFlush();
        }
        return directory.resolve(UNNAMED);
    }

    /** Returns the index up to which segments may be discarded. */
    private long recordFlushed() {
        if (segments.size() < 2) {
            return 0;
        }
        long flushed = flushedIndex.getAsLong();
        engine.files().recordManifest();
        return flushed;
    }

    /** Deletes the obsolete segments that are kept for reuse. */
    public synchronized void trim() {
        long flushed = current == null ? 0 : recordFlushed();
        try {
            while (segments.size() >= 2 && segments.get(1) <= flushed + 1) {
                Files.delete(path(segments.removeFirst()));
            }
        } catch (IOException e) {
            throw new StorageFailure("Cannot trim the journal in " + directory, e);
        }
    }

    /** Removes the last record, whose batch has failed, so that it cannot fail every recovery too. Ends appending. */
    public void discardLast() {
        try {
            if (current != null) {
                current.discardLast();
            }
            closeSegment();
        } catch (IOException e) {
            throw engine.fail("Cannot write to the journal in " + directory, e);
        }
    }

    /** Stops appending and keeps the files. */
    public void close() {
        try {
            closeSegment();
        } catch (IOException e) {
            throw engine.fail("Cannot close the journal in " + directory, e);
        }
    }

    private synchronized void closeSegment() throws IOException {
        JournalSegment segment = current;
        current = null;
        if (segment != null) {
            segment.close();
        }
    }

    /** Flushes the engine and then deletes its journal, which must be closed. */
    public static void flushAndDelete(Engine engine) {
        engine.flush();
        engine.files().recordManifest();
        Path directory = engine.folder();
        try {
            Directories.delete(directory.resolve(NEWEST));
            Durable.sync(directory);
            for (Path file : Directories.list(directory, SEGMENT_NAMES + "|" + UNNAMED)) {
                Files.delete(file);
            }
            // A segment that came back after a power failure could be applied to a later state.
            Durable.sync(directory);
        } catch (IOException e) {
            throw engine.fail("Cannot delete the journal in " + directory, e);
        }
    }
}
