package io.ostraka.acceptance.recovery;

import static io.ostraka.acceptance.recovery.LocalMembers.copy;
import static io.ostraka.acceptance.recovery.LocalMembers.documents;
import static io.ostraka.acceptance.recovery.ReplicaSets.data;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.client.MongoClient;
import io.ostraka.acceptance.recovery.LocalMembers.Node;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.server.process.MemberProcess.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.bson.Document;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** No file changes under {@code fsyncLock}, so a copy opens. */
class FsyncLockTest {
    @TempDir
    Path root;

    private final LocalMembers members = new LocalMembers();

    @AfterEach
    void close() {
        members.close();
    }

    @Test
    void aLockedMemberDoesNotCompact() throws IOException {
        Node node = members.replicaSet(Kind.ALONE, root, 1).getFirst();
        // One of these flushes makes a compaction due.
        for (int round = 0; round < 5; round++) {
            data(node.client()).insertMany(documents(round * 500, round * 500 + 500, 100));
            assertThat(node.admin().run("{currentOp: 1}")).doesNotContainKey("fsyncLock");
            node.admin().run("{fsync: 1, lock: true}");
            assertThat(node.admin().run("{currentOp: 1}")).containsEntry("fsyncLock", true);
            Map<Path, Integer> locked = LocalMembers.hashes(node.directory());
            try (Node copy = members.start(copy(node.directory(), root.resolve("copy")))) {
                assertThat(ReplicaSets.hash(copy.client())).isEqualTo(ReplicaSets.hash(node.client()));
            }
            assertThatThrownBy(() -> node.client().getDatabase("d").runCommand(new Document("compact", "c")))
                    .hasMessageContaining("fsyncUnlock");
            assertThat(LocalMembers.hashes(node.directory())).isEqualTo(locked);
            node.admin().run("{fsyncUnlock: 1}");
        }
        node.admin().run("{fsync: 1, lock: true}");
        assertThat(data(members.restart(node).client()).countDocuments()).isEqualTo(2_500);
    }

    @Test
    @Tag("long")
    void aDemotedSecondaryReplicatesAfterALongLockAndCanBePromoted() {
        List<Node> nodes = members.replicaSet(Kind.ALONE, root, 3);
        Node primary = nodes.getFirst();
        Node voter = nodes.get(1);
        Node demoted = nodes.getLast();
        setLastMemberVotes(nodes, 2, 0);
        insertAndAwait(primary, demoted);
        demoted.admin().run("{fsync: 1, lock: true}");
        // The voter's election timeouts show that the lock has outlasted the demoted member's.
        for (int round = 0; round < 3; round++) {
            lockUntilElectionTimeout(voter);
            insertAndAwait(primary, voter);
        }
        demoted.admin().run("{fsyncUnlock: 1}");
        insertAndAwait(primary, demoted);

        setLastMemberVotes(nodes, 3, 1);
        insertAndAwait(primary, demoted);
        lockUntilElectionTimeout(demoted);
        insertAndAwait(primary, demoted);
    }

    @Test
    @Tag("long")
    void aForcedReconfigurationDoesNotResyncALockedSurvivor() throws IOException {
        List<Node> nodes = members.replicaSet(Kind.ALONE, root, 3);
        Node primary = nodes.getFirst();
        Node survivor = nodes.getLast();
        setLastMemberVotes(nodes, 2, 0);
        insertAndAwait(primary, survivor);
        survivor.admin().run("{fsync: 1, lock: true}");
        Map<Path, Integer> locked = LocalMembers.hashes(survivor.directory());
        nodes.get(1).close();
        assertThatThrownBy(() -> MemberReplacementTest.force(primary, List.of(primary, survivor)))
                .hasMessageContainingAll("fsyncUnlock", survivor.address());
        assertThat(LocalMembers.hashes(survivor.directory())).isEqualTo(locked);
        survivor.admin().run("{fsyncUnlock: 1}");
        MemberReplacementTest.force(primary, List.of(primary, survivor));
        insertAndAwait(primary, survivor);
    }

    private static void setLastMemberVotes(List<Node> nodes, int version, int votes) {
        Document config =
                ReplicaSets.config(version, nodes.stream().map(Node::address).toArray(String[]::new));
        config.getList("members", Document.class).getLast().put("votes", votes);
        nodes.getFirst().admin().run(new Document("replSetReconfig", config));
    }

    private static void lockUntilElectionTimeout(Node node) {
        node.admin().run("{fsync: 1, lock: true}");
        Awaiting.await(() -> !node.admin().run("{hello: 1}").containsKey("primary"));
        node.admin().run("{fsyncUnlock: 1}");
    }

    private static void insertAndAwait(Node primary, Node secondary) {
        data(primary.client()).insertOne(new Document());
        Awaiting.await(() -> ReplicaSets.hasHash(secondary.client(), ReplicaSets.hash(primary.client())));
    }

    @Test
    void aSecondaryLocksOnlyItself() throws IOException {
        List<Node> nodes = members.replicaSet(Kind.ALONE, root, 3);
        MongoClient primary = nodes.getFirst().client();
        Node secondary = nodes.getLast();
        data(primary).withWriteConcern(com.mongodb.WriteConcern.W3).insertMany(documents(0, 100, 100));
        secondary.admin().run("{fsync: 1, lock: true}");
        Map<Path, Integer> locked = LocalMembers.hashes(secondary.directory());
        documents(100, 200, 100).forEach(data(primary)::insertOne);

        Path copy = copy(secondary.directory(), root.resolve("copy"));
        Files.move(copy.resolve("raft"), copy.resolve("raft.recover"));
        assertThat(data(members.start(copy).client()).countDocuments()).isEqualTo(100);
        assertThat(data(secondary.client()).countDocuments()).isEqualTo(100);
        assertThat(LocalMembers.hashes(secondary.directory())).isEqualTo(locked);

        secondary.admin().run("{fsyncUnlock: 1}");
        Awaiting.await(() -> ReplicaSets.hasHash(secondary.client(), ReplicaSets.hash(primary)));
    }
}
