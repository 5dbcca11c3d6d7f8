package io.ostraka.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.junit.jupiter.api.Test;

class CommitNoticeTest extends RaftFixture {
    private static final int WRITES = 20;

    @Test
    void aWriteIsOneEntryAndFollowersApplyItWithoutAHeartbeat() throws Exception {
        List<Node> all = three();
        Node leader = leader(all);
        write(leader, "first");
        until(() -> all.stream().allMatch(node -> node.state.texts().contains("first")));
        intercept = (_, request) -> {
            if (request[0] == RaftMessages.APPEND
                    && !AppendEntriesRequestProto.parseFrom(RaftMessages.body(request))
                            .hasPreviousLog()) {
                throw new IOException("Heartbeats are lost");
            }
            return request;
        };

        long before = leader.group.log().end().index();
        for (int i = 0; i < WRITES; i++) {
            String text = "write " + i;
            write(leader, text);
            until(() -> all.stream().allMatch(node -> node.state.texts().contains(text)));
        }

        // On a slow machine, the stall monitor can add an entry.
        assertThat(leader.group.log().end().index() - before).isBetween((long) WRITES, WRITES + 1L);
    }
}
