package io.ostraka.acceptance.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import io.ostraka.acceptance.recovery.LocalMembers.Node;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ClusterByHand;
import io.ostraka.acceptance.support.InProcess;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.server.process.MemberProcess.Kind;
import io.ostraka.server.process.RouterProcess;
import io.ostraka.sharding.ddl.Coordinator;
import io.ostraka.sharding.ddl.DropCollection;
import io.ostraka.sharding.ddl.DropDatabase;
import io.ostraka.sharding.ddl.Event;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.bson.BsonDocument;
import org.bson.Document;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ConflictingStoredDdlTest {
    @Test
    void aNewPrimaryResumesThemInTurn(@TempDir Path root) {
        try (LocalMembers members = new LocalMembers()) {
            Node config =
                    members.replicaSet(Kind.CONFIG, root.resolve("config"), 1).getFirst();
            Node shard =
                    members.replicaSet(Kind.SHARD, root.resolve("shard"), 1).getFirst();
            try (RouterProcess router =
                            RouterProcess.start(InProcess.settings(0, Optional.empty()), "config/" + config.address());
                    MongoClient client = ClusterByHand.direct(router.address())) {
                Admin admin = new Admin(client);
                admin.run(new Document("addShard", "rs/" + shard.address()));
                admin.run("{shardCollection: 'd.c', key: {_id: 1}}");
                UUID uuid = catalog(config, "collections")
                        .find(new Document("_id", "d.c"))
                        .first()
                        .getBinary("uuid")
                        .asUuid();
                List<ShardId> shards = List.of(new ShardId("rs"));
                for (Coordinator each : List.of(
                        new DropCollection(Namespace.parse("d.c"), uuid, shards), new DropDatabase("d", shards))) {
                    var _ = each.on(new Event.Started());
                    catalog(config, "coordinators").insertOne(each.toBson());
                }

                Node restarted = members.restart(config);
                Awaiting.await(() -> catalog(restarted, "coordinators").countDocuments() == 0);
                assertThat(client.listDatabaseNames()).doesNotContain("d");
            }
        }
    }

    private static MongoCollection<BsonDocument> catalog(Node config, String name) {
        return config.client().getDatabase("config").getCollection(name, BsonDocument.class);
    }
}
