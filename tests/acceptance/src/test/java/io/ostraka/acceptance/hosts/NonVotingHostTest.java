package io.ostraka.acceptance.hosts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.ReadPreference;
import com.mongodb.TagSet;
import com.mongodb.WriteConcern;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Updates;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.core.file.Directories;
import io.ostraka.sharding.hosts.HostProfile;
import io.ostraka.sharding.hosts.HostRow;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Real hosts, of which one has {@code --votes 0}. */
@NullMarked
@Timeout(600)
class NonVotingHostTest {
    private static final HostProfile REPORTS = new HostProfile("reports", null, null, 0, null);
    private static final ReadPreference TAGGED =
            ReadPreference.secondary(new TagSet(new com.mongodb.Tag("locality", "reports")));

    @TempDir
    Path directory;

    @Test
    void aNonVotingHostCannotCreateACluster() {
        try (HostGroup hosts = new HostGroup(directory, 1)) {
            hosts.start(0, REPORTS);
            assertThatThrownBy(() -> hosts.init(0)).hasMessageContaining("can only join a cluster");
        }
    }

    @Test
    @Tag("long")
    void aNonVotingHostServesReportsAndDelaysNoWrite() throws IOException {
        try (HostGroup hosts = new HostGroup(directory, 4);
                MongoClient client = MongoClients.create(hosts.uri(0))) {
            Admin admin = new Admin(client);
            MongoCollection<Document> orders = client.getDatabase("shop").getCollection("orders");
            hosts.start(0, 1);
            hosts.init(0);
            orders.insertOne(new Document("_id", 0));
            hosts.start(3, REPORTS);
            assertThat(awaitMembers(admin, 2, 1, 1)).containsExactly("shard0");
            HostGroup.await(() -> orders.withReadPreference(TAGGED).countDocuments() == 1);

            hosts.start(1, 1);
            hosts.start(2, 0);
            assertThat(awaitMembers(admin, 4, 3, 2)).containsExactly("shard0", "shard1");
            assertThat(admin.run("{clusterOverview: 1}")).containsEntry("survivesHostLoss", true);
            assertThatThrownBy(() -> admin.run("{setClusterParameter: {placement: {preferredLocality: 'reports'}}}"))
                    .hasMessageContaining("no voting host");
            checkConfiguration(hosts);
            assertThat(hosts.get(3).probes().whyNotRestartable()).isEmpty();

            writeWhileLocked(hosts, client);

            hosts.stop(3);
            assertThat(admin.run("{clusterOverview: 1}")).containsEntry("survivesHostLoss", true);
            orders.withWriteConcern(WriteConcern.W3).updateOne(new Document("_id", 0), Updates.set("seen", true));

            // Half of the members of each shard are down, but only a third of the voters.
            hosts.stop(2);
            orders.withWriteConcern(WriteConcern.MAJORITY).insertOne(new Document("_id", 1));
            assertThatThrownBy(() -> hosts.start(3, HostProfile.ofVotes(1))).hasMessageContaining("cannot change");
            assertThatThrownBy(() -> hosts.start(3, 1)).hasMessageContaining("asks for no shard");
            hosts.start(2, 0);
            hosts.start(3, HostProfile.OMITTED);
            HostGroup.await(() -> orders.withReadPreference(TAGGED).countDocuments() == 2);

            hosts.stop(3);
            Directories.delete(hosts.directory(3));
            hosts.start(3, HostProfile.OMITTED);
            HostGroup.await(() -> orders.withReadPreference(TAGGED).countDocuments() == 2);
            assertThat(awaitMembers(admin, 4, 3, 2)).containsExactly("shard0", "shard1");
            checkConfiguration(hosts);

            HostGroup.await(() -> admin.run("{removeHost: '" + hosts.address(3) + "'}")
                    .get("state")
                    .equals("completed"));
            assertThat(HostGroup.awaitSettled(admin, 3, 3).getList("replicaSets", Document.class))
                    .allMatch(set -> set.getList("members", String.class).size() == 3);
        }
    }

    /** The first member of the last host, that of the database's shard, replies but stores nothing meanwhile. */
    private static void writeWhileLocked(HostGroup hosts, MongoClient client) {
        String address = HostRow.memberAddresses(hosts.address(3)).getFirst();
        MongoCollection<Document> events = client.getDatabase("shop").getCollection("events");
        try (MongoClient direct = MongoClients.create(HostGroup.direct(address))) {
            new Admin(direct).run("{fsync: 1, lock: true}");
            for (int i = 0; i < 20; i++) {
                events.withWriteConcern(i % 2 == 0 ? WriteConcern.MAJORITY : WriteConcern.W3)
                        .insertOne(new Document("padding", "x".repeat(1 << 20)));
            }
            events.createIndex(new Document("kind", 1));
            assertThat(events.withReadPreference(TAGGED).estimatedDocumentCount())
                    .isZero();
            new Admin(direct).run("{fsyncUnlock: 1}");
        }
        HostGroup.await(() -> events.withReadPreference(TAGGED).countDocuments() == 20);
    }

    private static void checkConfiguration(HostGroup hosts) {
        String address = HostRow.memberAddresses(hosts.address(3)).getFirst();
        try (MongoClient direct = MongoClients.create(HostGroup.direct(address))) {
            Document config = new Admin(direct).run("{replSetGetConfig: 1}").get("config", Document.class);
            assertThat(config.getList("members", Document.class))
                    .filteredOn(member -> member.get("votes").equals(0))
                    .singleElement()
                    .satisfies(member ->
                            assertThat(member).containsEntry("host", address).containsEntry("priority", 0.0));
        }
    }

    /** Returns the replica sets of the last host, once it has so many secondaries and the cluster has settled. */
    private static List<String> awaitMembers(Admin admin, int hosts, int voters, int members) {
        List<String> sets = new ArrayList<>();
        HostGroup.await(() -> {
            Document host = HostGroup.awaitSettled(admin, hosts, voters)
                    .getList("hosts", Document.class)
                    .getLast();
            sets.clear();
            for (Document member : host.getList("members", Document.class)) {
                if (member.get("state").equals("SECONDARY")) {
                    sets.add(member.getString("replicaSet"));
                }
            }
            return sets.size() == members;
        });
        return sets;
    }
}
