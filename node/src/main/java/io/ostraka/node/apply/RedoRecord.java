package io.ostraka.node.apply;

import io.ostraka.replication.LogEntry;
import io.ostraka.replication.LogPosition;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.zip.CRC32C;
import org.jspecify.annotations.NullMarked;

/**
 * One applied batch in the redo log. See docs/internals/formats.md for its bytes.
 *
 * @param previous the store's cluster time before the batch
 * @param time the cluster time at which the batch became visible
 */
@NullMarked
public record RedoRecord(long previous, long time, List<LogEntry> entries) {
    private static final int ENTRY_HEADER_BYTES = 44;
    private static final int MIN_BODY_BYTES = 16;
    private static final int MAX_BODY_BYTES = 256 << 20;

    /** The encoded size, with the length and checksum. */
    public int size() {
        int size = 2 * Integer.BYTES + MIN_BODY_BYTES;
        for (LogEntry entry : entries) {
            size += ENTRY_HEADER_BYTES + entry.proposal().length;
        }
        return size;
    }

    byte[] encode() {
        ByteBuffer out = ByteBuffer.allocate(size());
        int length = out.capacity() - 2 * Integer.BYTES;
        out.putInt(length).putLong(previous).putLong(time);
        for (LogEntry entry : entries) {
            LogPosition position = entry.position();
            out.putLong(position.incarnation().getMostSignificantBits())
                    .putLong(position.incarnation().getLeastSignificantBits())
                    .putLong(position.term())
                    .putLong(position.index())
                    .putLong(entry.proposalTerm())
                    .putInt(entry.proposal().length)
                    .put(entry.proposal());
        }
        return out.putInt(checksum(out.array(), Integer.BYTES, length)).array();
    }

    /** Reads the next record. Throws if it is truncated or corrupt. */
    public static RedoRecord read(DataInputStream in) throws IOException {
        int length = in.readInt();
        if (length < MIN_BODY_BYTES || length > MAX_BODY_BYTES) {
            throw new IOException("invalid record length");
        }
        byte[] bytes = in.readNBytes(length);
        if (in.readInt() != checksum(bytes, 0, bytes.length)) {
            throw new IOException("checksum mismatch");
        }
        ByteBuffer body = ByteBuffer.wrap(bytes);
        long previous = body.getLong();
        long time = body.getLong();
        List<LogEntry> entries = new ArrayList<>();
        while (body.hasRemaining()) {
            LogPosition position =
                    new LogPosition(new UUID(body.getLong(), body.getLong()), body.getLong(), body.getLong());
            long proposalTerm = body.getLong();
            byte[] proposal = new byte[body.getInt()];
            body.get(proposal);
            entries.add(new LogEntry(position, proposalTerm, proposal));
        }
        return new RedoRecord(previous, time, entries);
    }

    private static int checksum(byte[] bytes, int offset, int length) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, offset, length);
        return (int) crc.getValue();
    }
}
