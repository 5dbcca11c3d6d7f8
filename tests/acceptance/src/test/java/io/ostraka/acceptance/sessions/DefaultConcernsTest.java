package io.ostraka.acceptance.sessions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.MongoException;
import com.mongodb.WriteConcern;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ClusterByHand;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.nio.file.Path;
import java.util.List;
import java.util.function.LongSupplier;
import org.bson.Document;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code setDefaultRWConcern} through a router and on a member of a set, seen in writes that name no concern. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class DefaultConcernsTest {
    private static EmbeddedCluster cluster;

    @BeforeAll
    static void start() {
        cluster = EmbeddedCluster.start(ClusterSettings.DEFAULT.withShards(1).withRouters(2));
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private static Document admin(MongoClient client, String command) {
        return client.getDatabase("admin").runCommand(Document.parse(command));
    }

    @Test
    void writesThroughRoutersFollowIt() {
        try (MongoClient client = MongoClients.create(cluster.connectionString(0));
                MongoClient other = MongoClients.create(cluster.connectionString(1))) {
            follow(client, client);
            assertThat(admin(other, "{getDefaultRWConcern: 1}").get("defaultWriteConcern", Document.class))
                    .containsEntry("w", 1);
        }
    }

    @Test
    @Tag("long")
    void anIdleRouterReloadsTheDefaults() {
        try (EmbeddedCluster own = EmbeddedCluster.start(
                        ClusterSettings.DEFAULT.withShards(1).withRouters(2));
                MongoClient client = MongoClients.create(own.connectionString(0));
                MongoClient idle = MongoClients.create(own.connectionString(1));
                MongoClient config = MongoClients.create(own.configConnectionString())) {
            MongoCollection<Document> things = idle.getDatabase("d").getCollection("things");
            things.insertOne(new Document());
            admin(client, "{setDefaultRWConcern: 1, defaultWriteConcern: {w: 2}}");
            LongSupplier reloads = () -> admin(config, "{serverStatus: 1}")
                    .getEmbedded(List.of("metrics", "commands", "getDefaultRWConcern", "total"), Number.class)
                    .longValue();
            long before = reloads.getAsLong();
            // Each router has started its second reload, so the first has ended.
            Awaiting.await(() -> reloads.getAsLong() >= before + 4);
            assertThatThrownBy(() -> things.insertOne(new Document()))
                    .isInstanceOfSatisfying(
                            MongoException.class, e -> assertThat(e.getCode()).isEqualTo(100));
        }
    }

    @Test
    @Tag("long")
    void theFirstWriteOfARouterWaitsForTheDefaults(@TempDir Path directory) {
        try (ClusterByHand own = new ClusterByHand(directory, 1);
                MongoClient fresh = ClusterByHand.direct(own.startRouter());
                MongoClient config = ClusterByHand.direct(own.configServer())) {
            own.shard("shard0", 1);
            admin(config, "{setDefaultRWConcern: 1, defaultWriteConcern: {w: 2}}");
            admin(
                    config,
                    "{configureFailPoint: 'failCommand', mode: {times: 1}, data: {failCommands: ['getDefaultRWConcern'], failInternalCommands: true, errorCode: 50}}");
            assertThatThrownBy(
                            () -> fresh.getDatabase("d").getCollection("things").insertOne(new Document()))
                    .isInstanceOfSatisfying(
                            MongoException.class, e -> assertThat(e.getCode()).isEqualTo(100));
        }
    }

    @Test
    void writesOnAMemberFollowIt() {
        try (MongoClient client = MongoClients.create(cluster.configConnectionString())) {
            follow(client, client);
        }
        try (MongoClient shard = MongoClients.create(cluster.shardConnectionString(0))) {
            fails(20, shard, "{setDefaultRWConcern: 1, defaultWriteConcern: {w: 1}}");
        }
    }

    private static void follow(MongoClient client, MongoClient asked) {
        MongoCollection<Document> things = client.getDatabase("concerns").getCollection("things");
        things.drop();
        things.insertOne(new Document());
        Document set = admin(
                client,
                "{setDefaultRWConcern: 1, defaultReadConcern: {level: 'majority'}, defaultWriteConcern: {w: 2, wtimeout: 7}}");
        assertThat(set.get("defaultWriteConcern")).isEqualTo(Document.parse("{w: 2, wtimeout: 7}"));
        assertThat(set).containsEntry("defaultReadConcernSource", "global");
        try {
            assertThatThrownBy(() -> things.insertOne(new Document()))
                    .isInstanceOfSatisfying(
                            MongoException.class, e -> assertThat(e.getCode()).isEqualTo(100));
            things.withWriteConcern(WriteConcern.W1).insertOne(new Document());
            assertThat(things.countDocuments()).isEqualTo(3);
            try (ClientSession session = client.startSession()) {
                session.startTransaction();
                things.insertOne(session, new Document());
                assertThatThrownBy(session::commitTransaction).isInstanceOf(MongoException.class);
            }
            assertThat(things.countDocuments()).isEqualTo(4);
            Document shown = admin(asked, "{getDefaultRWConcern: 1}");
            assertThat(shown.get("defaultReadConcern")).isEqualTo(Document.parse("{level: 'majority'}"));
            assertThat(shown).containsKeys("updateOpTime", "updateWallClockTime");
            fails(2, client, "{setDefaultRWConcern: 1}");
            fails(2, client, "{setDefaultRWConcern: 1, defaultReadConcern: {level: 'snapshot'}}");
            fails(2, client, "{setDefaultRWConcern: 1, defaultWriteConcern: {w: 0}}");
            fails(9, client, "{setDefaultRWConcern: 1, defaultWriteConcern: {x: 0}}");
            fails(20, client, "{setDefaultRWConcern: 1, defaultWriteConcern: {}}");
        } finally {
            set = admin(client, "{setDefaultRWConcern: 1, defaultReadConcern: {}, defaultWriteConcern: {w: 1}}");
        }
        assertThat(set).containsEntry("defaultReadConcernSource", "implicit");
        things.insertOne(new Document());
    }

    private static void fails(int code, MongoClient client, String command) {
        assertThatThrownBy(() -> admin(client, command))
                .isInstanceOfSatisfying(
                        MongoException.class,
                        e -> assertThat(e.getCode()).as(e.getMessage()).isEqualTo(code));
    }
}
