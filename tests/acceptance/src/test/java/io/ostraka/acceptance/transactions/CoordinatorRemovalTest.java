package io.ostraka.acceptance.transactions;

import static io.ostraka.acceptance.support.Templates.format;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.MongoException;
import com.mongodb.TransactionOptions;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ClusterByHand;
import io.ostraka.command.transaction.CommitRequests;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.bson.Document;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CoordinatorRemovalTest {
    @TempDir
    Path directory;

    @Test
    void removeShardWaitsForUndeliveredCommitDecisions() {
        try (ClusterByHand cluster = new ClusterByHand(directory, 1);
                MongoClient client = cluster.client()) {
            Admin admin = new Admin(client);
            List<String> shards = List.of("coordinator", "participant");
            for (String shard : shards) {
                cluster.shard(shard, 1);
                admin.run(format("{enableSharding: '%s', primaryShard: '%s'}", shard, shard));
                client.getDatabase(shard).createCollection("c");
            }
            setDelivery(cluster, false);
            try (ClientSession session = client.startSession()) {
                session.startTransaction(TransactionOptions.builder()
                        .maxCommitTime(5L, TimeUnit.SECONDS)
                        .build());
                shards.forEach(
                        shard -> client.getDatabase(shard).getCollection("c").insertOne(session, new Document()));
                assertThatThrownBy(session::commitTransaction).isInstanceOf(MongoException.class);
            }
            client.getDatabase("coordinator").drop();
            admin.run("{removeShard: 'coordinator'}");

            Document waiting = admin.run("{removeShard: 'coordinator'}");
            assertThat(waiting).containsEntry("state", "ongoing");
            assertThat(waiting.get("remaining", Document.class)).containsEntry("commitDecisions", 1L);
            assertThat(admin.refusal("{commitShardRemoval: 'coordinator'}")).isEqualTo(20);

            setDelivery(cluster, true);
            Awaiting.await(() ->
                    admin.run("{removeShard: 'coordinator'}").getString("state").equals("completed"));
            assertThat(client.getDatabase("participant").getCollection("c").countDocuments())
                    .isOne();
        }
    }

    private static void setDelivery(ClusterByHand cluster, boolean works) {
        for (String shard : List.of("coordinator", "participant")) {
            try (MongoClient direct =
                    ClusterByHand.direct(cluster.members(shard).getFirst())) {
                new Admin(direct)
                        .run(format(
                                "{configureFailPoint: 'failCommand', mode: '%s', data: {failCommands: ['%s', '%s'], failInternalCommands: true, errorCode: 96}}",
                                works ? "off" : "alwaysOn",
                                CommitRequests.DecisionRequest.NAME,
                                CommitRequests.OutcomeRequest.NAME));
            }
        }
    }
}
