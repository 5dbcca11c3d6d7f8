package io.ostraka.acceptance.hosts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.MongoCommandException;
import com.mongodb.ReadPreference;
import com.mongodb.TagSet;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.sharding.hosts.HostProfile;
import io.ostraka.sharding.hosts.HostRow;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Real hosts in two localities follow the cluster parameter {@code placement}. */
@NullMarked
@Tag("long")
@Timeout(600)
class HostPlacementTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    private final AtomicInteger inserted = new AtomicInteger();

    @Test
    void aSwitchoverAndAFourthVoterCauseNoErrorForClients(@TempDir Path directory) {
        try (HostGroup hosts = new HostGroup(directory, 4);
                MongoClient client = MongoClients.create(hosts.uri(0))) {
            Admin admin = new Admin(client);
            MongoCollection<Document> orders = client.getDatabase("shop").getCollection("orders");
            hosts.start(0, new HostProfile("dc1", null, 1));
            hosts.start(1, new HostProfile("dc1", null, 0));
            hosts.start(2, new HostProfile("dc2", null, 0));
            hosts.init(0);
            hosts.start(3, new HostProfile("dc2", null, 1));
            Awaiting.await(
                    PATIENCE, () -> replicaSets(admin.run("{listHosts: 1}")).size() == 3);
            Document listed = HostGroup.awaitSettled(admin, 4, 3);
            assertThat(outcomes(listed)).containsExactly("mayLoseWrites", "continues");

            for (String invalid : List.of("{preferredLocality: 'dc3', voters: 4}", "{voters: 6}")) {
                assertThatThrownBy(() -> admin.run("{setClusterParameter: {placement: " + invalid + "}}"))
                        .isInstanceOfSatisfying(
                                MongoCommandException.class,
                                error -> assertThat(error.getErrorCodeName()).isEqualTo("BadValue"));
            }
            assertThat(admin.run("{listHosts: 1}").get("placement"))
                    .isEqualTo(Document.parse("{voters: 3, preferredLocality: '', majorityLocality: 'dc1'}"));

            admin.run("{setClusterParameter: {placement: {preferredLocality: 'dc2'}}}");
            insertUntilPrimariesAreOn(admin, orders, hosts.address(2), hosts.address(3));
            assertThat(outcomes(HostGroup.awaitSettled(admin, 4, 3))).containsExactly("continues", "mayLoseWrites");

            admin.run("{setClusterParameter: {placement: {voters: 4}}}");
            insertUntilPrimariesAreOn(admin, orders, hosts.address(2), hosts.address(3));
            listed = HostGroup.awaitSettled(admin, 4, 4);
            assertThat(listed.get("placement")).isEqualTo(Document.parse("{voters: 4, preferredLocality: 'dc2'}"));
            assertThat(outcomes(listed)).containsExactly("needsRecovery", "needsRecovery");
            Awaiting.await(
                    PATIENCE,
                    () -> outcomes(admin.run("{clusterOverview: 1}"))
                            .equals(List.of("needsRecovery", "needsRecovery")));

            checkSourceOfMetric(listed, Document.parse("{dc1: 1, dc2: 1}"));

            admin.run("{setClusterParameter: {placement: {voters: 3, preferredLocality: 'dc1'}}}");
            insertUntilPrimariesAreOn(admin, orders, hosts.address(0), hosts.address(1));
            assertThat(outcomes(HostGroup.awaitSettled(admin, 4, 3))).containsExactly("mayLoseWrites", "continues");

            checkLocalReads(hosts, admin, orders);

            hosts.stop(2, 3);
            orders.insertOne(new Document("_id", inserted.getAndIncrement()));
            assertThat(orders.countDocuments()).isEqualTo(inserted.get());
        }
    }

    private void insertUntilPrimariesAreOn(Admin admin, MongoCollection<Document> orders, String first, String second) {
        Awaiting.await(PATIENCE, () -> {
            orders.insertOne(new Document("_id", inserted.getAndIncrement()));
            Document listed = admin.run("{listHosts: 1}");
            return listed.getBoolean("settled")
                    && replicaSets(listed).stream()
                            .map(set -> set.getString("primary"))
                            .allMatch(primary -> HostRow.holds(first, primary) || HostRow.holds(second, primary));
        });
    }

    private static void checkSourceOfMetric(Document listed, Document expected) {
        String configPrimary = replicaSets(listed).getFirst().getString("primary");
        try (MongoClient direct = MongoClients.create(HostGroup.direct(configPrimary))) {
            Awaiting.await(
                    PATIENCE,
                    () -> expected.equals(new Admin(direct)
                            .run("{serverStatus: 1}")
                            .getEmbedded(List.of("shardingStatistics", "localityLoss"), Document.class)));
        }
    }

    /** The router is in dc1, and all members are equally near. */
    private static void checkLocalReads(HostGroup hosts, Admin admin, MongoCollection<Document> orders) {
        admin.run("{setParameter: 1, localPingThresholdMs: 60000}");
        ReadPreference tagged = ReadPreference.secondary(new TagSet(new com.mongodb.Tag("locality", "dc2")));
        Awaiting.await(PATIENCE, () -> {
            try {
                return !isInFirstLocality(hosts, servingMember(orders, tagged));
            } catch (MongoCommandException notTaggedYet) {
                return false;
            }
        });
        Awaiting.await(
                PATIENCE,
                () -> IntStream.range(0, 12)
                        .allMatch(_ -> isInFirstLocality(hosts, servingMember(orders, ReadPreference.nearest()))));
    }

    private static boolean isInFirstLocality(HostGroup hosts, String member) {
        return HostRow.holds(hosts.address(0), member) || HostRow.holds(hosts.address(1), member);
    }

    private static String servingMember(MongoCollection<Document> orders, ReadPreference preference) {
        Document stats = orders.withReadPreference(preference)
                .aggregate(List.of(Document.parse("{$collStats: {}}")))
                .first();
        return "127.0.0.1:" + HostRow.port(Objects.requireNonNull(stats).getString("host"));
    }

    private static List<Document> replicaSets(Document listed) {
        return listed.getList("replicaSets", Document.class);
    }

    private static List<String> outcomes(Document reply) {
        return reply.getList("localities", Document.class, List.of()).stream()
                .map(locality -> locality.getString("ifLost"))
                .toList();
    }
}
