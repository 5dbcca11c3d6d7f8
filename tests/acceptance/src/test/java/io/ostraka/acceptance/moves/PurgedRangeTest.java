package io.ostraka.acceptance.moves;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoDatabase;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ClusterByHand;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.layout.RecordCursor;
import io.ostraka.node.member.Member;
import io.ostraka.node.view.Snapshot;
import io.ostraka.sharding.config.balancer.Balancer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.IntStream;
import org.bson.Document;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Cleanup after the donor's snapshot history has passed the migration. */
class PurgedRangeTest {
    private static final Map<String, String> OPTIONS = Map.of(
            "ranged",
            "key: {k: 1}",
            "hashed",
            "key: {k: 'hashed'}, layout: 'shardKey'",
            "refined",
            "key: {k: 1}",
            "unordered",
            "key: {k: 1}, layout: 'insertion'");
    private static final List<Document> DOCUMENTS = IntStream.range(0, 600)
            .mapToObj(id -> new Document("_id", id).append("k", id % 20))
            .toList();

    @Test
    void leavesNoUndoRecordsLogsEachDeleteAndLetsTheRangeReturn(@TempDir Path directory) {
        try (ClusterByHand cluster = new ClusterByHand(
                directory, 1, Balancer.Limits.DEFAULT, Duration.ofHours(1).toMillis())) {
            cluster.shard("a", 1);
            Member member = cluster.processes("a").getFirst().member();
            try (MongoClient client = cluster.client();
                    MongoClient donor =
                            ClusterByHand.direct(cluster.members("a").getFirst())) {
                Admin admin = new Admin(client);
                MongoDatabase database = client.getDatabase("d");
                admin.run("{balancerStop: 1}");
                new Admin(donor)
                        .run("{setParameter: 1, minSnapshotHistoryWindowInSeconds: 0, rangeDeleterBatchSize: 100}");
                OPTIONS.forEach((name, options) -> {
                    admin.run(String.format(Locale.ROOT, "{shardCollection: 'd.%s', %s}", name, options));
                    database.getCollection(name).insertMany(DOCUMENTS);
                });
                database.getCollection("refined").createIndex(Document.parse("{k: 1, _id: 1}"));
                admin.run("{refineCollectionShardKey: 'd.refined', key: {k: 1, _id: 1}}");
                admin.run("{split: 'd.refined', middle: {k: 5, _id: 300}}");
                admin.run("{split: 'd.ranged', middle: {k: 15}}");
                cluster.shard("b", 1);
                OPTIONS.keySet().forEach(name -> move(admin, name, "b"));
                long moved = member.snapshots().time();
                Awaiting.await(() -> {
                    try (Snapshot snapshot = member.snapshot()) {
                        return snapshot.historyStart() >= moved;
                    }
                });
                new Admin(donor).run("{setParameter: 1, minSnapshotHistoryWindowInSeconds: 300}");

                for (String name : OPTIONS.keySet()) {
                    long orphans = purge(member, new Admin(donor), new Namespace("d", name));
                    assertThat(loggedDeletes(donor, name)).isPositive().isEqualTo(orphans);
                    move(admin, name, "a");
                    assertThat(database.getCollection(name).find().sort(new Document("_id", 1)))
                            .containsExactlyElementsOf(DOCUMENTS);
                    assertThat(database.runCommand(new Document("validate", name)))
                            .containsEntry("valid", true);
                }
            }
        }
    }

    private static void move(Admin admin, String name, String to) {
        admin.run(String.format(Locale.ROOT, "{moveChunk: 'd.%s', find: {k: 9, _id: 9}, to: '%s'}", name, to));
    }

    /** Returns the number of orphans. Without undo records, they also vanish from a past snapshot. */
    private static long purge(Member member, Admin donor, Namespace namespace) {
        long before = member.snapshots().time();
        donor.run(String.format(Locale.ROOT, "{cleanupOrphaned: '%s'}", namespace));
        CollectionEntry collection = member.snapshots().catalog().get(namespace);
        try (Snapshot past = member.snapshots().at(before).orElseThrow();
                RecordCursor records = past.stored(collection).scan()) {
            long count = 0;
            while (records.next()) {
                count++;
            }
            assertThat(count).isEqualTo(past.totals(collection).owned());
            return past.totals(collection).unowned();
        }
    }

    private static long loggedDeletes(MongoClient donor, String name) {
        return donor.getDatabase("local").getCollection("oplog.rs").find().into(new ArrayList<>()).stream()
                .flatMap(entry ->
                        entry.get("o", Document.class).getList("applyOps", Document.class, List.of(entry)).stream())
                .filter(entry -> "d".equals(entry.get("op")) && ("d." + name).equals(entry.get("ns")))
                .count();
    }
}
