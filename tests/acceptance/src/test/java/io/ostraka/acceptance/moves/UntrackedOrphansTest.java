package io.ostraka.acceptance.moves;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Filters;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ClusterByHand;
import io.ostraka.server.process.MemberProcess;
import io.ostraka.sharding.config.balancer.Balancer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.bson.Document;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A drain leaves orphans of a moved collection, which {@code movePrimary} then untracks. */
class UntrackedOrphansTest {
    @Test
    void orphansDoNotReturnWhenTheirDatabaseMoves(@TempDir Path directory) {
        try (ClusterByHand cluster =
                new ClusterByHand(directory, 1, Balancer.Limits.DEFAULT, MemberProcess.Settings.DEFAULT_ORPHAN_DELAY)) {
            cluster.shard("old", 1);
            cluster.shard("new", 1);
            try (MongoClient client = cluster.client();
                    MongoClient old =
                            ClusterByHand.direct(cluster.members("old").getFirst())) {
                Admin admin = new Admin(client);
                admin.run("{enableSharding: 'd', primaryShard: 'old'}");
                MongoCollection<Document> collection = client.getDatabase("d").getCollection("c");
                collection.insertMany(List.of(new Document("_id", 1), new Document("_id", 2)));
                admin.run("{moveCollection: 'd.c', toShard: 'new'}");
                admin.run("{moveCollection: 'd.c', toShard: 'old'}");

                // Holds the database back until the collection has moved and been written.
                new Admin(old)
                        .run(
                                "{configureFailPoint: 'failCommand', mode: 'alwaysOn', data: "
                                        + "{failCommands: ['_shardsvrLeaveDatabase'], failInternalCommands: true, errorCode: 96}}");
                admin.run("{startShardDraining: 'old'}");
                Awaiting.await(() -> admin.owners("d.c").equals(Set.of("new")));
                admin.run("{stopShardDraining: 'old'}");
                collection.deleteOne(Filters.eq(1));
                new Admin(old).run("{configureFailPoint: 'failCommand', mode: 'off'}");
                admin.run("{balancerStop: 1}");
                admin.run("{movePrimary: 'd', to: 'new'}");

                assertThat(collection.find().into(new ArrayList<>())).containsExactly(new Document("_id", 2));
                assertThat(old.getDatabase("d").listCollectionNames()).isEmpty();
            }
        }
    }
}
