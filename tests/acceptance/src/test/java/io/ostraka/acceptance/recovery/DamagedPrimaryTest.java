package io.ostraka.acceptance.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.MongoException;
import com.mongodb.client.MongoClient;
import io.ostraka.acceptance.recovery.LocalMembers.Node;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ClusterByHand;
import io.ostraka.acceptance.support.InProcess;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import io.ostraka.replicaset.ReplicaSet;
import io.ostraka.server.process.MemberProcess.Kind;
import io.ostraka.server.process.RouterProcess;
import io.ostraka.storage.StorageLimits;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@NullMarked
class DamagedPrimaryTest {
    private static final List<Document> DOCUMENTS = LocalMembers.documents(0, 1, 40_000);

    @Test
    @Tag("long")
    void aDamagedPrimaryHandsOverDespiteItsPriority(@TempDir Path root) throws IOException {
        try (LocalMembers members = new LocalMembers()) {
            List<Node> nodes = members.replicaSet(Kind.ALONE, root, 3);
            Node damaged = nodes.getFirst();
            Node healthy = nodes.getLast();
            Document config =
                    ReplicaSets.config(2, nodes.stream().map(Node::address).toArray(String[]::new));
            config.getList("members", Document.class).getLast().put("priority", 0.5);
            damaged.admin().run(new Document("replSetReconfig", config));
            readDamage(damaged);

            ReplicaSets.awaitPrimary(healthy.client());
            assertThat(ReplicaSets.data(healthy.client()).find()).hasSize(1);
            ReplicaSet set = healthy.process().member().set();
            for (int poll = 0; poll < 5; poll++) {
                set.leadershipPolicy()
                        .pollAsPrimary(Operation.ofProcess("test", "admin", Deadline.in(Clock.SYSTEM, 20_000)));
            }
            assertThat(healthy.admin().run("{hello: 1}")).containsEntry("isWritablePrimary", true);
        }
    }

    @Test
    void aPrimaryThatCannotReadItsConfigurationStops(@TempDir Path root) throws IOException {
        // The collection is larger than both caches.
        try (LocalMembers members = new LocalMembers(new StorageLimits(8 << 20, 8 << 20, 4 << 20, 128 << 20, 1, 0))) {
            List<Node> nodes = members.replicaSet(Kind.ALONE, root, 3);
            Node damaged = nodes.getFirst();
            ReplicaSets.data(damaged.client()).insertMany(LocalMembers.documents(0, 10_000, 2_000));
            // Otherwise a later compaction could find the damage first.
            damaged.admin().run("{fsync: 1}");
            var data = ReplicaSets.data(damaged.client()).getNamespace();
            damaged.client()
                    .getDatabase(data.getDatabaseName())
                    .runCommand(new Document("compact", data.getCollectionName()).append("force", true));
            String tag = Base64.getEncoder()
                    .encodeToString(LocalMembers.documents(1, 2, 300).getFirst().get("padding", byte[].class));
            Document config =
                    ReplicaSets.config(2, nodes.stream().map(Node::address).toArray(String[]::new));
            config.getList("members", Document.class)
                    .getLast()
                    .append("priority", 0.5)
                    .append("tags", new Document("t", tag));
            damaged.admin().run(new Document("replSetReconfig", config));
            damaged.admin().run("{fsync: 1}");
            // A background task can cache the intact block at this point, so the test always does.
            evictAndReadConfiguration(damaged);
            damaged.admin().run("{fsync: 1, lock: true}");
            DamagedRecipientTest.damage(damaged, tag.getBytes(StandardCharsets.US_ASCII));

            assertThatThrownBy(() -> {
                        damaged.admin().run("{fsyncUnlock: 1}");
                        // Repeats until the block has left the cache and a read fails.
                        Awaiting.await(() -> {
                            evictAndReadConfiguration(damaged);
                            return false;
                        });
                    })
                    .isInstanceOf(MongoException.class);

            ReplicaSets.awaitPrimary(nodes.getLast().client());
            assertThat(damaged.process().failure().orElseThrow())
                    .hasMessageContainingAll("replica set configuration", ".sst");
        }
    }

    @Test
    @Tag("long")
    void aMemberStopsIfTheStoreOfItsLocalDatabaseFails(@TempDir Path root) throws IOException {
        try (LocalMembers members = new LocalMembers()) {
            Node node = members.replicaSet(Kind.ALONE, root, 1).getFirst();
            var local = node.client().getDatabase("local");
            local.getCollection("c").insertMany(DOCUMENTS);
            node.admin().run("{fsync: 1, lock: true}");
            DamagedRecipientTest.damage(
                    node.directory().resolve("local/db"), DOCUMENTS.getFirst().get("padding", byte[].class));
            node.admin().run("{fsyncUnlock: 1}");

            assertThatThrownBy(() -> local.runCommand(new Document("compact", "c")))
                    .isInstanceOf(MongoException.class);

            Awaiting.await(() -> node.process().failure().isPresent());
            assertThat(node.process().failure().orElseThrow()).hasMessageContainingAll("local", ".sst");
        }
    }

    @Test
    @Tag("long")
    void aConfigServerThatCannotStartNamesTheFile(@TempDir Path root) throws IOException {
        try (LocalMembers members = new LocalMembers()) {
            Node node = members.replicaSet(Kind.CONFIG, root, 2).getFirst();
            // Routine reads of earlier collections must not cache the block before it is damaged.
            node.client()
                    .getDatabase("config")
                    .getCollection("spacer")
                    .insertMany(LocalMembers.documents(1_000, 1_002, 100_000));
            node.client().getDatabase("config").createCollection("movePlans"); // Its scan reaches the next collection.
            node.client().getDatabase("config").getCollection("neighbor").insertMany(DOCUMENTS);
            try (RouterProcess router =
                            RouterProcess.start(InProcess.settings(0, Optional.empty()), "config/" + node.address());
                    MongoClient client = ClusterByHand.direct(router.address())) {
                // A balancer round between the flush and the damage would cache the intact block.
                new Admin(client).run("{balancerStop: 1}");
                damage(node);

                node.admin().run("{replSetStepDown: 1, secondaryCatchUpPeriodSecs: 0, force: true}");
                ReplicaSets.awaitPrimary(node.client());

                assertThatThrownBy(() -> new Admin(client).run("{balancerStatus: 1, maxTimeMS: 20000}"))
                        .hasMessageContainingAll("cannot read its metadata", ".sst");
            }
        }
    }

    @Test
    @Tag("long")
    void aStoppedDdlOperationKeepsItsLocks(@TempDir Path root) throws IOException {
        try (LocalMembers members = new LocalMembers()) {
            Node config =
                    members.replicaSet(Kind.CONFIG, root.resolve("config"), 1).getFirst();
            Node shard =
                    members.replicaSet(Kind.SHARD, root.resolve("shard"), 1).getFirst();
            try (RouterProcess router =
                            RouterProcess.start(InProcess.settings(0, Optional.empty()), "config/" + config.address());
                    MongoClient client = ClusterByHand.direct(router.address())) {
                Admin admin = new Admin(client);
                admin.run("{balancerStop: 1}");
                admin.run(new Document("addShard", "rs/" + shard.address()));
                admin.run("{addShardToZone: 'rs', zone: 'z'}");
                admin.run("{shardCollection: 'd.c', key: {_id: 1, padding: 1}}");
                List<Document> bounds = LocalMembers.documents(0, 200, 300);
                for (int i = 0; i < bounds.size(); i += 2) {
                    admin.run(new Document("updateZoneKeyRange", "d.c")
                            .append("min", bounds.get(i))
                            .append("max", bounds.get(i + 1))
                            .append("zone", "z"));
                }
                config.admin().run("{fsync: 1}");
                Node primary = members.restartWithEmptyCaches(config);
                ReplicaSets.awaitPrimary(primary.client());
                DamagedRecipientTest.damage(primary, bounds.get(101).get("padding", byte[].class));

                assertThatThrownBy(() -> admin.run("{renameCollection: 'd.c', to: 'd.e'}"))
                        .hasMessageContainingAll(".sst", "may still take effect");
                assertThatThrownBy(
                                () -> client.getDatabase("d").getCollection("c").drop())
                        .hasMessageContainingAll("has stopped", ".sst");
                assertThatThrownBy(() -> client.getDatabase("d")
                                .runCommand(Document.parse("{dropDatabase: 1, maxTimeMS: 5000}")))
                        .hasMessageContainingAll("has stopped", ".sst");

                assertThat(primary.client()
                                .getDatabase("config")
                                .getCollection("coordinators")
                                .find())
                        .hasSize(1);
            }
        }
    }

    @Test
    @Tag("long")
    void aResumedIndexBuildRollsBack(@TempDir Path root) throws IOException {
        try (LocalMembers members = new LocalMembers()) {
            List<Node> nodes = members.replicaSet(Kind.ALONE, root, 2);
            List<Document> documents = LocalMembers.documents(1, 100, 5_000);
            ReplicaSets.data(nodes.getFirst().client()).insertMany(documents);
            nodes.getFirst().admin().run("{fsync: 1}");
            Node primary = members.restartWithEmptyCaches(nodes.getFirst());
            ReplicaSets.awaitPrimary(primary.client());
            DamagedRecipientTest.damage(primary, documents.get(50).get("padding", byte[].class));

            // The start of the build commits only in the next term.
            nodes.getLast().close();
            assertThatThrownBy(() -> ReplicaSets.data(primary.client()).createIndex(new Document("k", 1)));
            Node secondary = members.restart(nodes.getLast());

            ReplicaSets.awaitPrimary(primary.client());
            Awaiting.await(() -> secondary.admin().run("{hello: 1}").getBoolean("secondary"));
            var oplog = secondary.client().getDatabase("local").getCollection("oplog.rs");
            Awaiting.await(() -> oplog.countDocuments(Document.parse("{'o.dropIndexes': {$exists: true}}")) == 1);
        }
    }

    private static void evictAndReadConfiguration(Node node) {
        ReplicaSets.data(node.client())
                .find(new Document("absent", 1))
                .hintString("_id_")
                .first();
        // A member reads its configuration again only after a write to that collection.
        node.admin().run("{backupProgress: Timestamp(1, 1), continuous: true}");
        node.admin().run("{replSetGetConfig: 1}");
    }

    private static void readDamage(Node damaged) throws IOException {
        ReplicaSets.data(damaged.client()).insertMany(DOCUMENTS);
        damage(damaged);

        assertThatThrownBy(() -> damaged.client()
                        .getDatabase("local")
                        .getCollection("oplog.rs")
                        .find()
                        .into(new ArrayList<>()))
                .hasMessageContaining(".sst");
    }

    private static void damage(Node node) throws IOException {
        node.admin().run("{fsync: 1, lock: true}");
        DamagedRecipientTest.damage(node, DOCUMENTS.getFirst().get("padding", byte[].class));
        node.admin().run("{fsyncUnlock: 1}");
    }
}
