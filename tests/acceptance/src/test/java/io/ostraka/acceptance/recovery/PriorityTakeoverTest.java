package io.ostraka.acceptance.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.recovery.LocalMembers.Node;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import io.ostraka.replicaset.ReplicaSet;
import io.ostraka.server.process.MemberProcess.Kind;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A member with a higher priority waits while its takeover would do harm. */
class PriorityTakeoverTest {
    @Test
    @Tag("long")
    void aTakeoverWaitsForDiskSpaceAndForFsyncUnlock(@TempDir Path root) throws IOException {
        try (LocalMembers members = new LocalMembers()) {
            List<Node> nodes = members.replicaSet(Kind.ALONE, root, 3);
            Node primary = nodes.getFirst();
            Node preferred = nodes.getLast();
            setFull(preferred, true);
            Document config =
                    ReplicaSets.config(2, nodes.stream().map(Node::address).toArray(String[]::new));
            config.getList("members", Document.class).getLast().put("priority", 5);
            primary.admin().run(new Document("replSetReconfig", config));
            assertStays(primary);

            primary.admin().run("{fsync: 1, lock: true}");
            var files = LocalMembers.hashes(primary.directory());
            setFull(preferred, false);
            assertStays(primary);
            assertThat(LocalMembers.hashes(primary.directory())).isEqualTo(files);

            primary.admin().run("{fsyncUnlock: 1}");
            ReplicaSets.awaitPrimary(preferred.client());
        }
    }

    private static void assertStays(Node primary) {
        for (int poll = 0; poll < 5; poll++) {
            set(primary)
                    .leadershipPolicy()
                    .pollAsPrimary(Operation.ofProcess("test", "admin", Deadline.in(Clock.SYSTEM, 20_000)));
        }
        assertThat(primary.process().member().isLeader()).isTrue();
    }

    private static ReplicaSet set(Node node) {
        return node.process().member().set();
    }

    private static void setFull(Node node, boolean full) {
        node.admin().run(new Document("setParameter", 1).append("diskReserveMegabytes", full ? 1 << 30 : 256));
        Awaiting.await(
                () -> set(node).about(Optional.empty()).getBoolean("diskFull").getValue() == full);
    }
}
