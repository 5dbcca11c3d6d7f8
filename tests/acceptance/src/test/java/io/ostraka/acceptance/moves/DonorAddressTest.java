package io.ostraka.acceptance.moves;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.ClusterByHand;
import io.ostraka.server.process.MemberProcess.Kind;
import java.nio.file.Path;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Migrates from a member whose configured address differs from the one that it listens on. */
@Tag("long")
class DonorAddressTest {
    @Test
    void theDonorUsesItsConfiguredAddress(@TempDir Path root) {
        try (ClusterByHand cluster = new ClusterByHand(root, 1);
                MongoClient client = cluster.client()) {
            String host = cluster.waiting(Kind.SHARD, "a", 1).getFirst().replace("127.0.0.1", "localhost");
            try (MongoClient donor = ClusterByHand.direct(host)) {
                new Admin(donor).run("{replSetInitiate: {_id: 'a', members: [{_id: 0, host: '" + host + "'}]}}");
            }
            Admin admin = new Admin(client);
            admin.run(new Document("addShard", "a/" + host));
            admin.run("{shardCollection: 'd.c', key: {k: 1}}");
            cluster.shard("b", 1);
            admin.run("{moveChunk: 'd.c', find: {k: 0}, to: 'b'}");
            assertThat(client.getDatabase("config")
                            .getCollection("changelog")
                            .distinct("details.movedBy", String.class))
                    .containsExactly(host);
        }
    }
}
