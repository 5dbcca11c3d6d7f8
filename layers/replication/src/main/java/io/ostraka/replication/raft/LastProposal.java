package io.ostraka.replication.raft;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The last entry in a stopped member's Raft log that a primary has proposed, whether or not it was committed.
 *
 * @param epoch identifies that primary's term and process
 */
@NullMarked
public record LastProposal(long epoch, long index) {
    /** Returns the ID of a term that the group with an {@linkplain RaftGroup#origin origin} has led. Origins are random. */
    public static long epoch(long origin, long term) {
        return origin + term;
    }

    /** Reads the log in a group's directory. Returns empty if it has no proposal, and throws {@link RaftFailure} if it is damaged. */
    public static Optional<LastProposal> read(Path group) throws IOException {
        AtomicReference<@Nullable LastProposal> last = new AtomicReference<>();
        for (SegmentFile segment : SegmentFile.list(group).reversed()) {
            segment.checkComplete(segment.scan(Long.MAX_VALUE, bytes -> {
                LogEntryProto entry = LogReplay.parse(bytes);
                if (entry.hasStateMachineLogEntry()) {
                    last.set(new LastProposal(epoch(RaftEntry.origin(entry), entry.getTerm()), entry.getIndex()));
                }
            }));
            if (last.get() != null) {
                break;
            }
        }
        return Optional.ofNullable(last.get());
    }
}
