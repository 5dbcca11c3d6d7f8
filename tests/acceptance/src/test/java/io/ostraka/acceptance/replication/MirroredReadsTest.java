package io.ostraka.acceptance.replication;

import static io.ostraka.acceptance.support.Awaiting.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.util.List;
import java.util.stream.IntStream;
import org.bson.Document;
import org.junit.jupiter.api.Test;

/** A primary mirrors its reads to the secondaries, where they leave no trace. */
class MirroredReadsTest {
    private static long counter(MongoClient member, String name) {
        return new Admin(member)
                .run("{serverStatus: 1}")
                .get("mirroredReads", Document.class)
                .getLong(name);
    }

    /** Returns what a user could notice of reads on a member. */
    private static List<Object> statistics(MongoClient member) {
        Document status = new Admin(member).run("{serverStatus: 1}");
        return List.of(
                status.getEmbedded(List.of("opcounters", "query"), Number.class),
                status.getEmbedded(List.of("metrics", "queryExecutor"), Document.class),
                status.getEmbedded(List.of("metrics", "cursor"), Document.class),
                new Admin(member).run("{top: 1}").get("totals", Document.class).containsKey("d.c"));
    }

    @Test
    void mirroredReadsRunWithoutEffects() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(
                        ClusterSettings.DEFAULT.withShards(1).withMembers(2));
                MongoClient router = MongoClients.create(cluster.connectionString());
                MongoClient first = MongoClients.create(cluster.shardConnectionString(0, 0));
                MongoClient second = MongoClients.create(cluster.shardConnectionString(0, 1))) {
            MongoCollection<Document> collection = router.getDatabase("d").getCollection("c");
            collection.insertMany(IntStream.range(0, 300)
                    .mapToObj(i -> new Document("_id", i))
                    .toList());
            boolean firstLeads = new Admin(first).run("{hello: 1}").getBoolean("isWritablePrimary");
            MongoClient primary = firstLeads ? first : second;
            MongoClient secondary = firstLeads ? second : first;
            assertThat(new Admin(primary).refusal("{setParameter: 1, mirrorReads: {samplingRate: 2}}"))
                    .isEqualTo(2);
            new Admin(primary).run("{setParameter: 1, mirrorReads: {samplingRate: 1}}");
            List<Object> before = statistics(secondary);

            for (Runnable request : List.<Runnable>of(
                    () -> collection.find(new Document("_id", 1)).first(),
                    () -> collection.find().batchSize(2).forEach(_ -> {}),
                    () -> collection
                            .find(new Document("$where", "this._id == 1"))
                            .first(),
                    () -> collection.distinct("_id", Integer.class).first(),
                    () -> collection
                            .aggregate(List.of(Document.parse("{$set: {a: 1}}"), Document.parse("{$merge: 'copy'}")))
                            .toCollection(),
                    () -> collection.updateOne(new Document("_id", 1), Document.parse("{$inc: {n: 1}}")),
                    () -> collection.findOneAndDelete(new Document("_id", -1)))) {
                long processed = counter(secondary, "processedAsSecondary");
                await(() -> {
                    request.run();
                    return counter(secondary, "processedAsSecondary") > processed;
                });
            }

            await(() -> statistics(secondary).equals(before));
            assertThat(counter(primary, "sent")).isBetween(7L, counter(primary, "seen"));
            assertThat(secondary
                            .getDatabase("d")
                            .getCollection("c")
                            .aggregate(List.of(Document.parse("{$indexStats: {}}")))
                            .first()
                            .getEmbedded(List.of("accesses", "ops"), Long.class))
                    .isZero();
            assertThat(new Admin(secondary).refusal("{_ostrakaMirror: {find: 'c', $db: 'd'}}"))
                    .isEqualTo(59);
        }
    }
}
