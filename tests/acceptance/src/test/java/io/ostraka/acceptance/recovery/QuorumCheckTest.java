package io.ostraka.acceptance.recovery;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.WriteConcern;
import io.ostraka.acceptance.recovery.LocalMembers.Node;
import io.ostraka.server.process.MemberProcess.Kind;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Changes the voters of a replica set while one member is stopped. */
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
}
