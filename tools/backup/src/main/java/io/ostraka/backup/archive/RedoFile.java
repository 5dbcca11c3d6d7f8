package io.ostraka.backup.archive;

import io.ostraka.node.apply.RedoRecord;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.function.Predicate;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/** The archived redo log of one replica set. */
@NullMarked
public record RedoFile(Path path) {
    /** Stands for the unknown time before a log's first record. */
    public static final BsonTimestamp START = new BsonTimestamp(0);

    public static RedoFile of(Path backup, int index) {
        return new RedoFile(backup.resolve(index + ".redo"));
    }

    /**
     * Reads the records between two offsets until the visitor returns false. Rejects corrupt records and gaps.
     *
     * @param previous the time of the record that ends at {@code from}
     * @return the time of the last record read
     */
    public BsonTimestamp scan(long from, long to, BsonTimestamp previous, Predicate<RedoRecord> visitor) {
        long offset = from;
        long time = previous.getValue();
        try (DataInputStream in = new DataInputStream(new BufferedInputStream(Files.newInputStream(path), 256 << 10))) {
            in.skipNBytes(from);
            while (offset < to) {
                RedoRecord record = RedoRecord.read(in);
                if (time != START.getValue() && record.previous() != time) {
                    throw new IOException("the record does not continue the previous one");
                }
                time = record.time();
                offset += record.size();
                if (!visitor.test(record)) {
                    break;
                }
            }
            return new BsonTimestamp(time);
        } catch (IOException e) {
            String reason = switch (e) {
                case EOFException _ -> "it is truncated";
                case NoSuchFileException _ -> "it is missing";
                default -> e.getMessage();
            };
            throw new BackupException(path + " is damaged at offset " + offset + ": " + reason, e);
        }
    }
}
