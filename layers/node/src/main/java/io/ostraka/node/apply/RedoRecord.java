package io.ostraka.node.apply;

import io.ostraka.node.change.Proposal;
import io.ostraka.node.change.ProposalCodec;
import io.ostraka.replication.LogEntry;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.zip.CRC32C;
import org.jspecify.annotations.NullMarked;

/**
 * One applied batch in the redo log. See docs/internals/formats.md for its bytes.
 *
 * @param previous the store's cluster time before the batch
 * @param time the cluster time of the batch's last entry
 */
@NullMarked
public record RedoRecord(long previous, long time, List<LogEntry> entries) {
    private static final int MIN_BODY_BYTES = 16;
    private static final int MAX_BODY_BYTES = 512 << 20;

    /** The encoded size, with the length and checksum. */
    public int size() {
        int size = 2 * Integer.BYTES + MIN_BODY_BYTES;
        for (LogEntry entry : entries) {
            size += EntryCodec.HEADER_BYTES + entry.proposal().length;
        }
        return size;
    }

    /**
     * Returns the entries up to a cluster time, with their original times. See {@link Proposal#stampsBatch} for the exception.
     */
    public Optional<RedoRecord> upTo(long limit) {
        if (Long.compareUnsigned(time, limit) <= 0) {
            return Optional.of(this);
        }
        List<Applied> all = applied();
        List<Applied> kept = all.stream()
                .filter(each -> Long.compareUnsigned(each.time(), limit) <= 0)
                .toList();
        if (kept.isEmpty() || all.stream().anyMatch(each -> each.proposal().stampsBatch())) {
            return Optional.empty();
        }
        long first = kept.getFirst().time() - kept.getFirst().proposal().ticks() + 1;
        List<LogEntry> prefix =
                new ArrayList<>(kept.stream().map(Applied::entry).toList());
        // The reading that determined the first time may belong to an omitted entry.
        LogEntry head = prefix.getFirst();
        prefix.set(
                0,
                new LogEntry(head.position(), head.proposalTerm(), ProposalCodec.withReading(head.proposal(), first)));
        return Optional.of(new RedoRecord(previous, kept.getLast().time(), prefix));
    }

    /** An entry that took effect, and its cluster time. */
    public record Applied(LogEntry entry, Proposal proposal, long time) {}

    /** Decodes the entries that took effect, in order. */
    public List<Applied> applied() {
        List<Applied> applied = new ArrayList<>();
        long own = time;
        for (LogEntry entry : entries.reversed()) {
            if (entry.proposalTerm() == entry.position().term()) {
                Proposal proposal = ProposalCodec.decode(entry.proposal());
                applied.add(new Applied(entry, proposal, own));
                own -= proposal.ticks();
            }
        }
        return applied.reversed();
    }

    byte[] encode() {
        ByteBuffer out = ByteBuffer.allocate(size());
        int length = out.capacity() - 2 * Integer.BYTES;
        out.putInt(length).putLong(previous).putLong(time);
        for (LogEntry entry : entries) {
            EntryCodec.putHeader(out, entry).put(entry.proposal());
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
        return new RedoRecord(previous, time, EntryCodec.decode(body));
    }

    private static int checksum(byte[] bytes, int offset, int length) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, offset, length);
        return (int) crc.getValue();
    }
}
