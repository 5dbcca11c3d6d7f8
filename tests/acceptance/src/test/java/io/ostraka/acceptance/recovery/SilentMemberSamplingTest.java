package io.ostraka.acceptance.recovery;

import io.ostraka.acceptance.recovery.LocalMembers.Node;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.command.sampling.SampleBatch;
import io.ostraka.server.process.MemberProcess.Kind;
import java.nio.file.Path;
import java.util.List;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Query sampling on a replica set whose first member does not reply. */
@Tag("long")
class SilentMemberSamplingTest {
    @Test
    void samplesReachThePrimary(@TempDir Path root) {
        try (LocalMembers members = new LocalMembers()) {
            List<Node> nodes = members.replicaSet(Kind.ALONE, root, 2);
            Node primary = nodes.getFirst();
            Document config =
                    ReplicaSets.config(2, primary.address(), nodes.getLast().address());
            config.put("members", config.getList("members", Document.class).reversed());
            primary.admin().run(new Document("replSetReconfig", config));
            nodes.getLast()
                    .admin()
                    .run("{configureFailPoint: 'failCommand', mode: 'alwaysOn', data: {failCommands: ['"
                            + SampleBatch.COMMAND
                            + "'], failInternalCommands: true, blockConnection: true, blockTimeMS: 600000}}");
            var collection = primary.client().getDatabase("d").getCollection("c");
            collection.insertOne(new Document());
            primary.admin().run("{configureQueryAnalyzer: 'd.c', mode: 'full', samplesPerSecond: 50}");
            List<Document> samples = List.of(Document.parse("{$listSampledQueries: {}}"));
            Awaiting.await(() -> collection.find().first() != null
                    && primary.client().getDatabase("admin").aggregate(samples).first() != null);
        }
    }
}
