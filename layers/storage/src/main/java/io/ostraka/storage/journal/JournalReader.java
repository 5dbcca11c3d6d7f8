package io.ostraka.storage.journal;

import static io.ostraka.storage.journal.JournalSegment.HEADER_BYTES;
import static io.ostraka.storage.journal.JournalSegment.RECORD_HEADER_BYTES;

import io.ostraka.core.file.Directories;
import io.ostraka.core.log.LogEvent;
import io.ostraka.storage.Engine;
import io.ostraka.storage.StorageFailure;
import io.ostraka.storage.files.StoreIntegrity;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads what a {@link JournalWriter} has left after a crash. Each record was synced before the next was written, so only the last
 * can be torn. Any other damage appears as a gap in the entries, unless the store already contains them.
 */
@NullMarked
public final class JournalReader {
    private static final Logger LOG = LoggerFactory.getLogger(JournalReader.class);
    private static final int COPY_BYTES = 128 << 10;

    private final Consumer<ByteBuffer> records;
    private long nextIndex;

    /** The segment with the latest invalid data, if no needed record has followed it. */
    private @Nullable Path invalid;

    private JournalReader(long appliedIndex, Consumer<ByteBuffer> records) {
        this.records = records;
        nextIndex = appliedIndex + 1;
    }

    /**
     * Passes on the body of each record after an index. A body is valid only during the call.
     *
     * @return whether there is a journal
     * @throws StorageFailure if entries are missing; it names the file
     */
    public static boolean replay(Engine engine, long appliedIndex, Consumer<ByteBuffer> records) {
        Path directory = engine.folder();
        try {
            List<Path> segments = Directories.list(directory, JournalWriter.SEGMENT_NAMES);
            checkNewest(directory, segments);
            if (!segments.isEmpty()) {
                writeAgain(segments.getLast());
            }
            JournalReader reader = new JournalReader(appliedIndex, records);
            for (Path segment : segments) {
                reader.read(segment, segment.equals(segments.getLast()));
            }
            if (reader.invalid != null) {
                LogEvent.log(
                        LOG.atWarn(),
                        20_000_486,
                        "Journal {journal} ends with invalid data. If the file was damaged rather than torn by a crash, any number of writes at its end may be lost",
                        reader.invalid);
            }
            return !segments.isEmpty();
        } catch (IOException e) {
            throw new StorageFailure("Cannot recover the store in " + directory, e);
        }
    }

    private static void checkNewest(Path directory, List<Path> segments) throws IOException {
        Path marker = directory.resolve(JournalWriter.NEWEST);
        if (!Files.exists(marker)) {
            return;
        }
        String name = Files.readString(marker, StandardCharsets.ISO_8859_1);
        if (segments.isEmpty()) {
            throw StoreIntegrity.damaged(directory, "has lost its journal (*.journal)");
        }
        if (name.matches(JournalWriter.SEGMENT_NAMES) && segments.getLast().compareTo(directory.resolve(name)) < 0) {
            throw StoreIntegrity.damaged(marker, "refers to the missing file " + name);
        }
    }

    /**
     * Puts the last record on the disk before the caller notes it as applied. Its sync may not have run, or may have failed.
     * Linux then serves the pages from its cache but takes them for clean, so another sync alone would not write them.
     */
    private static void writeAgain(Path segment) throws IOException {
        try (FileChannel file = FileChannel.open(segment, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            ByteBuffer bytes = ByteBuffer.allocate(COPY_BYTES);
            long offset = 0;
            while (file.read(bytes.clear(), offset) > 0) {
                for (bytes.flip(); bytes.hasRemaining(); ) {
                    offset += file.write(bytes, offset);
                }
            }
            file.force(false);
        }
    }

    private void read(Path segment, boolean newest) throws IOException {
        try (Arena arena = Arena.ofConfined();
                FileChannel file = FileChannel.open(segment)) {
            ByteBuffer bytes = file.map(FileChannel.MapMode.READ_ONLY, 0, file.size(), arena)
                    .asByteBuffer();
            // A segment that was about to be reused has the header of its next name.
            if (hasChecksum(bytes, 0, HEADER_BYTES - Integer.BYTES)
                    && bytes.getInt(0) == JournalSegment.VERSION
                    && segment.endsWith(JournalWriter.name(bytes.getLong(4)))) {
                checkContinues(segment, bytes.getLong(4));
                invalid = null;
                readRecords(segment, bytes, bytes.getLong(12));
            } else if (newest) {
                throw corrupt(segment);
            } else {
                invalid = segment;
            }
        }
    }

    private void readRecords(Path segment, ByteBuffer bytes, long salt) throws IOException {
        int at = HEADER_BYTES;
        while (at <= bytes.limit() - RECORD_HEADER_BYTES) {
            if (bytes.getLong(at) != salt) {
                at++;
            } else if (hasChecksum(bytes, at, RECORD_HEADER_BYTES + Integer.toUnsignedLong(bytes.getInt(at + 20)))) {
                long firstIndex = bytes.getLong(at + 8);
                int length = bytes.getInt(at + 20);
                if (firstIndex > nextIndex) {
                    throw corrupt(segment);
                }
                if (firstIndex == nextIndex) {
                    records.accept(bytes.slice(at + RECORD_HEADER_BYTES, length));
                    nextIndex += bytes.getInt(at + 16);
                }
                invalid = null;
                at += RECORD_HEADER_BYTES + length + Integer.BYTES;
            } else {
                invalid = segment;
                at++;
            }
        }
    }

    private void checkContinues(Path segment, long firstIndex) throws IOException {
        if (firstIndex > nextIndex) {
            throw invalid != null
                    ? corrupt(invalid)
                    : StoreIntegrity.damaged(
                            segment,
                            "does not continue the store: the *.journal or *.log file with entry " + nextIndex
                                    + " is missing or truncated");
        }
    }

    private static IOException corrupt(Path segment) {
        return StoreIntegrity.damaged(segment, "is corrupt, and starting would discard acknowledged writes");
    }

    /** Whether the bytes exist and are followed by their checksum. */
    private static boolean hasChecksum(ByteBuffer bytes, int offset, long length) {
        if (offset + length + Integer.BYTES > bytes.limit()) {
            return false;
        }
        CRC32C checksum = new CRC32C();
        checksum.update(bytes.slice(offset, (int) length));
        return (int) checksum.getValue() == bytes.getInt(offset + (int) length);
    }
}
