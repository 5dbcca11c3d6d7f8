package io.ostraka.acceptance.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.MongoExecutionTimeoutException;
import com.mongodb.WriteConcern;
import io.ostraka.acceptance.recovery.LocalMembers.Node;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ChildProcess;
import io.ostraka.server.process.MemberProcess.Kind;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Reconfigures a replica set while one member is stopped or locked. */
@Tag("long")
@Timeout(180)
class QuorumCheckTest {
    @Test
    void aChangeThatWouldLoseTheMajorityIsRejected(@TempDir Path root) {
        try (LocalMembers local = new LocalMembers()) {
            List<Node> nodes = local.replicaSet(Kind.ALONE, root, 3);
            Node primary = nodes.getFirst();
            nodes.getLast().close();
            assertRejected(primary, members -> members.remove(1));
            assertRejected(primary, members -> members.get(1).put("votes", 0));

            reconfigure(primary, members -> members.getLast().put("votes", 0));
            reconfigure(primary, members -> members.remove(1));
            assertRejected(primary, members -> members.getLast().put("votes", 1));
            ReplicaSets.data(primary.client())
                    .withWriteConcern(WriteConcern.MAJORITY)
                    .insertOne(new Document());
        }
    }

    @Test
    void membersCanBeAddedTogetherAndBeforeTheyRun(@TempDir Path root) {
        try (LocalMembers local = new LocalMembers()) {
            Node primary = local.replicaSet(Kind.ALONE, root, 1).getFirst();
            int latePort = ChildProcess.freePorts(2);
            Document observer = new Document("_id", 7)
                    .append("host", "127.0.0.1:" + latePort)
                    .append("votes", 0)
                    .append("priority", 0);
            Document voter = new Document("_id", 8).append("host", "127.0.0.1:" + (latePort + 1));
            assertRejected(primary, members -> members.add(voter));
            reconfigure(primary, members -> members.add(observer));

            List<Node> added = List.of(local.start(root.resolve("second")), local.start(root.resolve("third")));
            reconfigure(
                    primary,
                    members -> added.forEach(
                            node -> members.add(new Document("_id", members.size()).append("host", node.address()))));
            ReplicaSets.data(primary.client()).withWriteConcern(WriteConcern.W3).insertOne(new Document());
            assertThatThrownBy(() -> reconfigure(
                            primary, members -> members.subList(2, 4).clear()))
                    .hasMessageContaining("at most 1 voting member");

            reconfigure(primary, members -> members.add(voter));
            local.start(Kind.ALONE, root.resolve("observer"), latePort);
            local.start(Kind.ALONE, root.resolve("voter"), latePort + 1);
            ReplicaSets.data(primary.client())
                    .withWriteConcern(new WriteConcern(5))
                    .insertOne(new Document());
        }
    }

    @Test
    void aVoterThatNeverRanDoesNotKeepRemovedMembersInTheMajority(@TempDir Path root) {
        try (LocalMembers local = new LocalMembers()) {
            List<Node> nodes = local.replicaSet(Kind.ALONE, root, 4);
            Node primary = nodes.getFirst();
            reconfigure(
                    primary,
                    members -> members.set(
                            3, new Document("_id", 8).append("host", "127.0.0.1:" + ChildProcess.freePorts(1))));
            reconfigure(primary, members -> members.remove(2));
            nodes.subList(2, 4).forEach(Node::close);
            ReplicaSets.data(primary.client())
                    .withWriteConcern(WriteConcern.MAJORITY)
                    .insertOne(new Document());
        }
    }

    @Test
    void aMovedVoterStaysReachableWhileItsRemovalWaits(@TempDir Path root) {
        try (LocalMembers local = new LocalMembers()) {
            List<Node> nodes = local.replicaSet(Kind.ALONE, root, 3);
            Node primary = nodes.getFirst();
            nodes.get(1).close();
            Node moved = local.start(nodes.get(1).directory());
            reconfigure(primary, members -> members.get(1).put("host", moved.address()));
            ReplicaSets.data(primary.client()).withWriteConcern(WriteConcern.W3).insertOne(new Document());
            nodes.getLast().close();

            Document config = primary.admin().run("{replSetGetConfig: 1}").get("config", Document.class);
            config.getList("members", Document.class).remove(1);
            assertThatThrownBy(() -> primary.admin().run(new Document("replSetReconfig", config).append("force", true)))
                    .hasMessageContaining("the vote of " + moved.address() + " cannot change");

            Node restarted = local.restart(primary);
            ReplicaSets.awaitPrimary(restarted.client());
            ReplicaSets.data(restarted.client())
                    .withWriteConcern(WriteConcern.MAJORITY)
                    .insertOne(new Document());
        }
    }

    private static void assertRejected(Node primary, Consumer<List<Document>> change) {
        assertThatThrownBy(() -> reconfigure(primary, change))
                .hasMessageContainingAll("NodeNotFound", "Quorum check failed");
    }

    private static void reconfigure(Node primary, Consumer<List<Document>> change) {
        Document config = primary.admin().run("{replSetGetConfig: 1}").get("config", Document.class);
        change.accept(config.getList("members", Document.class));
        primary.admin()
                .run(new Document("replSetReconfig", config.append("version", config.getInteger("version") + 1)));
    }

    @Test
    void aChangeDoesNotOverwriteOneThatIsStillReplicating(@TempDir Path root) {
        try (LocalMembers local = new LocalMembers()) {
            List<Node> nodes = local.replicaSet(Kind.ALONE, root, 2);
            Node primary = nodes.getFirst();
            Document config = primary.admin().run("{replSetGetConfig: 1}").get("config", Document.class);
            config.append("version", config.getInteger("version") + 1);
            Document member = config.getList("members", Document.class).getFirst();
            nodes.getLast().admin().run("{fsync: 1, lock: true}");
            member.put("tags", new Document("change", "first"));
            assertThatThrownBy(() ->
                            primary.admin().run(new Document("replSetReconfig", config).append("maxTimeMS", 2000)))
                    .isInstanceOf(MongoExecutionTimeoutException.class);

            member.put("tags", new Document("change", "second"));
            CompletableFuture<Document> second = CompletableFuture.supplyAsync(
                    () -> primary.admin().run(new Document("replSetReconfig", config)), Thread::startVirtualThread);
            Awaiting.await(() -> !primary.admin()
                    .run("{currentOp: 1, 'command.replSetReconfig': {$exists: true}, secs_running: {$gte: 1}}")
                    .getList("inprog", Document.class)
                    .isEmpty());
            nodes.getLast().admin().run("{fsyncUnlock: 1}");
            assertThatThrownBy(second::join).hasMessageContaining("NewReplicaSetConfigurationIncompatible");
            assertThat(primary.admin().run("{replSetGetConfig: 1}").toJson()).contains("\"first\"");
        }
    }
}
