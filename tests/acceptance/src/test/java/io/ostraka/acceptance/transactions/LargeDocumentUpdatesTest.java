package io.ostraka.acceptance.transactions;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.Updates;
import com.mongodb.client.model.changestream.FullDocument;
import io.ostraka.acceptance.node.OneNode;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import io.ostraka.node.expiry.OplogTruncator;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.bson.BsonDocument;
import org.bson.BsonTimestamp;
import org.bson.Document;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Small updates of large documents take little room in the oplog, and their events keep their post-images. */
@Timeout(120)
class LargeDocumentUpdatesTest {
    private static byte[] payload(int bytes) {
        byte[] payload = new byte[bytes];
        new Random(bytes).nextBytes(payload);
        return payload;
    }

    private static long oplogBytes(MongoClient member) {
        return member.getDatabase("local")
                .runCommand(new Document("collStats", "oplog.rs"))
                .get("size", Number.class)
                .longValue();
    }

    private static BsonTimestamp next(MongoClient client) {
        return new BsonTimestamp(client.getDatabase("d")
                        .runCommand(new Document("ping", 1), BsonDocument.class)
                        .getDocument("$clusterTime")
                        .getTimestamp("clusterTime")
                        .getValue()
                + 1);
    }

    private static void assertPostImages(
            MongoCollection<Document> things, BsonTimestamp from, List<Document> expected) {
        try (var stream = things.watch()
                .fullDocument(FullDocument.REQUIRED)
                .startAtOperationTime(from)
                .cursor()) {
            expected.forEach(
                    version -> assertThat(stream.next().getFullDocument()).isEqualTo(version));
        }
    }

    @Test
    void postImagesOutliveTheirDocumentAndTheTruncationOfEarlierEntries(@TempDir Path directory) {
        try (OneNode node = new OneNode(directory);
                MongoClient client = node.client()) {
            MongoCollection<Document> things = client.getDatabase("d").getCollection("things");
            things.insertOne(new Document("payload", payload(200_000)));
            List<BsonTimestamp> times = new ArrayList<>();
            List<Document> versions = new ArrayList<>();
            for (int i = 0; i < 100; i++) {
                times.add(next(client));
                things.updateOne(
                        new Document(),
                        i == 60 ? Updates.set("payload", payload(100_000)) : Updates.push("log", payload(100 + i)));
                versions.add(things.find().first());
            }
            assertThat(oplogBytes(client)).isLessThan(1_500_000);
            things.deleteOne(new Document());
            for (int kept = 0; kept < 100; kept += 33) {
                truncate(node, times.get(kept));
                assertPostImages(things, times.get(kept), versions.subList(kept, 100));
            }
            truncate(node, next(client));
            assertThat(oplogBytes(client)).isLessThan(1_000);
        }
    }

    /** Runs the truncator with the smallest size limit, as if a migration needed the entries from a time on. */
    private static void truncate(OneNode node, BsonTimestamp keepFrom) {
        Operation operation = Operation.ofProcess("truncate", "local", Deadline.never(Clock.SYSTEM));
        new OplogTruncator(
                        node.member().writeUnits(),
                        node.member().snapshots(),
                        node.member().settings().clock(),
                        () -> new OplogTruncator.Limits(1, 1, 0),
                        keepFrom::getValue)
                .trim(operation);
    }

    @Test
    void aTransactionAcrossShardsLogsDifferences(@TempDir Path directory) {
        try (SkewedCluster cluster = new SkewedCluster(directory)) {
            MongoClient client = cluster.client("routers");
            MongoCollection<Document> things = ThreeShards.create(client).things();
            for (int k : List.of(1, 21)) {
                things.updateOne(Filters.eq("k", k), Updates.set("payload", payload(200_000)));
            }
            BsonTimestamp from = next(client);
            List<Document> versions = new ArrayList<>();
            try (ClientSession session = client.startSession()) {
                session.startTransaction();
                for (int i = 0; i < 40; i++) {
                    Document filter = new Document("k", 1 + i % 2 * 20);
                    things.updateOne(session, filter, Updates.push("log", i));
                    versions.add(things.find(session, filter).first());
                }
                session.commitTransaction();
            }
            assertPostImages(things, from, versions);
            for (String shard : List.of("shard0", "shard2")) {
                assertThat(oplogBytes(cluster.client(shard))).isLessThan(500_000);
            }
        }
    }
}
