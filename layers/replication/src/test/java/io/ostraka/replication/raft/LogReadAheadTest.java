package io.ostraka.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class LogReadAheadTest extends RaftFixture {
    @Test
    void aLaggingFollowerPrefetchesEntriesBeforeItAppliesThem() throws Exception {
        List<Node> all = three();
        Node leader = leader(all);
        Node slow = all.get((all.indexOf(leader) + 1) % all.size());
        Semaphore steps = new Semaphore(0);
        slow.state.onApply(steps::acquireUninterruptibly);
        try {
            for (int i = 0; i < 20; i++) {
                write(leader, "write " + i);
            }
            long last = leader.state.applied().index();
            until(() -> slow.group.log().commitIndex() >= last);
            steps.release();
            until(() -> slow.state.hasPrefetched("write 19"));
        } finally {
            steps.release(1_000);
        }
    }

    @Test
    void aRestartedMemberDoesNotPrefetchEntriesThatItsStoreContains() throws Exception {
        Node node = new Node(1);
        node.create(List.of(node.member()));
        for (int i = 0; i < 50; i++) {
            write(leader(List.of(node)), "write " + i);
        }
        node.state.flush();
        node.stop();

        node.reopen();
        write(leader(List.of(node)), "after the restart");
        node.stop();

        assertThat(node.state.hasPrefetched("write 49")).isFalse();
    }
}
