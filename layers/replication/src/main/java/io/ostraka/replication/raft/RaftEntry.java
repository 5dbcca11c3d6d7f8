package io.ostraka.replication.raft;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;

/**
 * What one entry of the Raft log holds: proposals of one leadership, or a part of a proposal too large for one entry.
 *
 * <pre>
 * version(1) term(8) origin(8) number(8) part(4) parts(4) body
 * body of all parts together: count(4) { length(4) bytes }
 * </pre>
 *
 * @param term of the leadership that evaluated it
 * @param origin the opened group that proposed it, at random: two openings of one member differ
 * @param number identifies the batch within its origin; see {@link #numberOf}
 * @param part from 0
 * @param parts 1 for all but large ones
 */
record RaftEntry(long term, long origin, long number, int part, int parts, byte[] body) {
    private static final byte VERSION = 1;
    static final int HEADER = 1 + 8 + 8 + 8 + 4 + 4;

    /** An applied document is stored in its collection and in the oplog. */
    static final int APPLIED_COPIES = 2;

    private static final int SEQUENCE_BITS = 44;
    private static final int GROWTH_UNIT_BYTES = 4 << 10;

    /** Which batch it is part of. */
    record Batch(long origin, long number) {}

    Batch batch() {
        return new Batch(origin, number);
    }

    byte[] encode() {
        return ByteBuffer.allocate(HEADER + body.length)
                .put(VERSION)
                .putLong(term)
                .putLong(origin)
                .putLong(number)
                .putInt(part)
                .putInt(parts)
                .put(body)
                .array();
    }

    /** @throws IllegalArgumentException for a version this program does not know */
    static RaftEntry decode(ByteBuffer buffer) {
        byte version = buffer.get();
        if (version != VERSION) {
            throw new IllegalArgumentException("an entry of the log has version " + version + "; this program reads "
                    + VERSION + ". Start the version that wrote it.");
        }
        long term = buffer.getLong();
        long origin = buffer.getLong();
        long number = buffer.getLong();
        int part = buffer.getInt();
        int parts = buffer.getInt();
        byte[] body = new byte[buffer.remaining()];
        buffer.get(body);
        return new RaftEntry(term, origin, number, part, parts, body);
    }

    /**
     * Returns a batch number whose high bits hold how much the batch grows when it is applied, as patches of large
     * documents do. Earlier releases leave those bits zero and only compare numbers for equality.
     */
    static long numberOf(long sequence, long growthBytes) {
        long units = Math.min(Math.ceilDiv(growthBytes, GROWTH_UNIT_BYTES), Long.MAX_VALUE >> SEQUENCE_BITS);
        return (units << SEQUENCE_BITS) | sequence;
    }

    /** Returns the growth of the batch that a log entry completes, or 0. */
    static long growthBytes(LogEntryProto logged) {
        var data = logged.getStateMachineLogEntry().getLogData();
        if (data.size() < HEADER) {
            return 0;
        }
        RaftEntry header = header(data.asReadOnlyByteBuffer());
        return header.part == header.parts - 1 ? header.batchGrowthBytes() : 0;
    }

    /** Returns the size, growth included, of the batch that a log entry completes, or 0. */
    static long appliedBytes(LogEntryProto logged) {
        var data = logged.getStateMachineLogEntry().getLogData();
        if (data.size() < HEADER) {
            return 0;
        }
        RaftEntry header = header(data.asReadOnlyByteBuffer());
        return header.part == header.parts - 1
                ? (long) header.part * RaftConfig.PART_BYTES + data.size() + header.batchGrowthBytes()
                : 0;
    }

    /** Returns the origin of a log entry, or 0 for one of Ratis's own. */
    static long origin(LogEntryProto logged) {
        var data = logged.getStateMachineLogEntry().getLogData();
        return data.size() < HEADER ? 0 : header(data.asReadOnlyByteBuffer()).origin;
    }

    private long batchGrowthBytes() {
        return (number >>> SEQUENCE_BITS) * GROWTH_UNIT_BYTES;
    }

    /** Reads an entry without its body. Only the applier checks the version. */
    private static RaftEntry header(ByteBuffer entry) {
        ByteBuffer fields = entry.slice(entry.position() + 1, HEADER - 1);
        return new RaftEntry(
                fields.getLong(), fields.getLong(), fields.getLong(), fields.getInt(), fields.getInt(), new byte[0]);
    }

    /** Returns the disk space for the rest of an encoded entry's batch and its records and oplog entries, if it is large or grows. */
    static long extraDiskBytes(ByteBuffer entry) {
        RaftEntry header = header(entry);
        // Every member keeps room for a batch of one part.
        long parts = header.parts == 1 ? 0 : (1L + APPLIED_COPIES) * header.parts - header.part;
        return parts * RaftConfig.PART_BYTES + APPLIED_COPIES * header.batchGrowthBytes();
    }

    /** Proposals as the bodies of entries of at most {@code partBytes} each. */
    static List<RaftEntry> of(long term, long origin, long number, List<byte[]> proposals, int partBytes) {
        int size = 4;
        for (byte[] proposal : proposals) {
            size += 4 + proposal.length;
        }
        ByteBuffer body = ByteBuffer.allocate(size).putInt(proposals.size());
        for (byte[] proposal : proposals) {
            body.putInt(proposal.length).put(proposal);
        }
        int parts = Math.ceilDiv(size, partBytes);
        if (parts == 1) {
            return List.of(new RaftEntry(term, origin, number, 0, 1, body.array()));
        }
        List<RaftEntry> entries = new ArrayList<>(parts);
        for (int part = 0; part < parts; part++) {
            int from = part * partBytes;
            byte[] piece = Arrays.copyOfRange(body.array(), from, Math.min(size, from + partBytes));
            entries.add(new RaftEntry(term, origin, number, part, parts, piece));
        }
        return Collections.unmodifiableList(entries);
    }

    /** The proposals in the body of a whole batch. */
    static List<byte[]> proposals(byte[] body) {
        ByteBuffer buffer = ByteBuffer.wrap(body);
        int count = buffer.getInt();
        List<byte[]> proposals = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            byte[] proposal = new byte[buffer.getInt()];
            buffer.get(proposal);
            proposals.add(proposal);
        }
        return proposals;
    }
}
