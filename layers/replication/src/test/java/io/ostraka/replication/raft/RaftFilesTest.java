package io.ostraka.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.time.Clock;
import java.nio.file.Path;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RaftFilesTest {
    private RaftFiles files;

    /** The disk has room to apply five entries, but not six. */
    @BeforeEach
    void open(@TempDir Path group) {
        FileState state = new FileState(group);
        state.setFullWhile(extraBytes -> extraBytes > 11_000);
        files = new RaftFiles(group, state, new LogRetention(group, RaftLimits.DEFAULT, Clock.SYSTEM), Clock.SYSTEM);
    }

    @Test
    void aFollowerPausesUntilItHasAppliedEntriesThatMayNotFit() {
        for (long index = 1; index <= 6; index++) {
            assertThat(files.accepts(entry(index), 0, index - 1)).isTrue();
        }
        assertThat(files.accepts(entry(7), 0, 6)).isFalse();
        assertThat(files.accepts(entry(7), 6, 6)).isTrue();
    }

    @Test
    void aFollowerThatStaysSlightlyBehindDoesNotPause() {
        for (long index = 1; index <= 100; index++) {
            assertThat(files.accepts(entry(index), Math.max(0, index - 3), index - 1))
                    .isTrue();
        }
    }

    @Test
    void uncommittedEntriesDoNotPauseAFollower() {
        for (long index = 1; index <= 100; index++) {
            assertThat(files.accepts(entry(index), 0, 0)).isTrue();
        }
    }

    private static List<LogEntryProto> entry(long index) {
        byte[] data = new RaftEntry(1, 1, index, 0, 1, new byte[1_000 - RaftEntry.HEADER]).encode();
        return List.of(LogEntryProto.newBuilder()
                .setIndex(index)
                .setStateMachineLogEntry(StateMachineLogEntryProto.newBuilder().setLogData(ByteString.copyFrom(data)))
                .build());
    }
}
