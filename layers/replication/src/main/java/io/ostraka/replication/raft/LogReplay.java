package io.ostraka.replication.raft;

import io.ostraka.replication.LogPosition;
import io.ostraka.replication.ReplicatedState;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.UUID;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedInputStream;
import org.jspecify.annotations.NullMarked;

/**
 * Applies a member's whole Raft log to its store after the permanent loss of a majority. A secondary learns of a commit
 * later than the client does, so entries beyond its commit index can hold acknowledged writes. Afterwards the member must
 * not rejoin its old group.
 */
@NullMarked
public final class LogReplay {
    private LogReplay() {}

    /** Replays the log in a group's directory. Idempotent. Throws {@link RaftFailure} if the log is damaged. */
    public static void run(Path group, UUID incarnation, ReplicatedState state) throws IOException {
        long checkpointIndex = LogRecovery.run(group, incarnation, state);
        PartialBatches partial = new PartialBatches();
        // The first parts of a batch can precede the store's position, but never a checkpoint.
        for (SegmentFile segment : SegmentFile.list(group)) {
            if (segment.last().orElse(Long.MAX_VALUE) > checkpointIndex) {
                SegmentFile.Contents contents =
                        segment.scan(Long.MAX_VALUE, bytes -> apply(parse(bytes), incarnation, partial, state));
                segment.checkComplete(contents);
            }
        }
    }

    private static void apply(LogEntryProto logged, UUID incarnation, PartialBatches partial, ReplicatedState state) {
        partial.reached(logged.getTerm());
        if (logged.hasStateMachineLogEntry()) {
            RaftEntry entry = RaftEntry.decode(
                    logged.getStateMachineLogEntry().getLogData().asReadOnlyByteBuffer());
            LogPosition position = new LogPosition(incarnation, logged.getTerm(), logged.getIndex());
            partial.take(entry).ifPresent(batch -> EntryApplier.applyOnce(state, position, entry.term(), batch));
        }
    }

    static LogEntryProto parse(ByteBuffer bytes) {
        try {
            return LogEntryProto.parseFrom(CodedInputStream.newInstance(bytes).readBytes());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
