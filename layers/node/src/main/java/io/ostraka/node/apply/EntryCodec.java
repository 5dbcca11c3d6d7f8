package io.ostraka.node.apply;

import io.ostraka.replication.LogEntry;
import io.ostraka.replication.LogPosition;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;

/** Encodes the log entries of journal and redo records: a header, then the proposal. */
@NullMarked
final class EntryCodec {
    static final int HEADER_BYTES = 44;

    private EntryCodec() {}

    static ByteBuffer putHeader(ByteBuffer out, LogEntry entry) {
        LogPosition position = entry.position();
        return out.putLong(position.incarnation().getMostSignificantBits())
                .putLong(position.incarnation().getLeastSignificantBits())
                .putLong(position.term())
                .putLong(position.index())
                .putLong(entry.proposalTerm())
                .putInt(entry.proposal().length);
    }

    /** Reads entries up to the buffer's limit. */
    static List<LogEntry> decode(ByteBuffer in) {
        List<LogEntry> entries = new ArrayList<>();
        while (in.hasRemaining()) {
            LogPosition position = new LogPosition(new UUID(in.getLong(), in.getLong()), in.getLong(), in.getLong());
            long proposalTerm = in.getLong();
            byte[] proposal = new byte[in.getInt()];
            in.get(proposal);
            entries.add(new LogEntry(position, proposalTerm, proposal));
        }
        return entries;
    }
}
