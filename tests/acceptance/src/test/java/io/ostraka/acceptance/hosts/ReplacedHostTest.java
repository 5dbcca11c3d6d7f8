package io.ostraka.acceptance.hosts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Filters;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.sharding.hosts.HostProfile;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Real hosts that are started with {@code --replace}. */
@NullMarked
@Tag("long")
@Timeout(600)
class ReplacedHostTest {
    @TempDir
    Path directory;

    private final AtomicInteger inserted = new AtomicInteger();

    private static HostProfile replacing(HostGroup hosts, int host) {
        return HostProfile.OMITTED.replacing(hosts.address(host));
    }

    private static MongoCollection<Document> orders(MongoClient client) {
        return client.getDatabase("shop").getCollection("orders");
    }

    @Test
    void theOnlyHostMovesToANewAddress() {
        try (HostGroup hosts = new HostGroup(directory, 2);
                MongoClient old = MongoClients.create(hosts.uri(0));
                MongoClient client = MongoClients.create(hosts.uri(1))) {
            hosts.start(0, 1);
            hosts.init(0);
            orders(old).insertOne(new Document("_id", 0));
            hosts.start(1, replacing(hosts, 0));
            Admin admin = new Admin(client);
            HostGroup.await(() -> addresses(admin).equals(List.of(hosts.address(1))));
            hosts.stop(0, 1);

            hosts.start(1, replacing(hosts, 0));
            assertThat(HostGroup.awaitSettled(admin, 1, 1).getList("replicaSets", Document.class))
                    .hasSize(2);
            assertThat(orders(client).countDocuments()).isOne();
        }
    }

    @Test
    void aLostAndARunningHostAreReplacedUnderWrites() {
        try (HostGroup hosts = new HostGroup(directory, 5);
                MongoClient client = MongoClients.create(hosts.uri(2))) {
            Admin admin = new Admin(client);
            hosts.start(0, new HostProfile("rack0", null, 1));
            hosts.start(1, new HostProfile("rack1", null, 1));
            hosts.start(2, new HostProfile("rack2", null, 0));
            hosts.init(0);
            HostGroup.await(() -> admin.config("shards").countDocuments() == 2);
            HostGroup.awaitSettled(admin, 3, 3);
            long copies = copies(admin);

            hosts.stop(1);
            hosts.start(3, replacing(hosts, 1));
            HostGroup.await(() -> addresses(admin).contains(hosts.address(3)));
            hosts.stop(3);
            assertThat(admin.run("{listHosts: 1}")
                            .getList("hosts", Document.class)
                            .get(1))
                    .containsEntry("replacedBy", hosts.address(3));
            assertThatThrownBy(() -> hosts.start(3, replacing(hosts, 0))).hasMessageContaining("only a new host");
            hosts.start(3, HostProfile.OMITTED);
            insertUntilRemoved(client, hosts.address(1));

            hosts.start(4, replacing(hosts, 0));
            insertUntilRemoved(client, hosts.address(0));
            hosts.stop(0, 3);
            hosts.start(3, replacing(hosts, 1));

            Document listed = HostGroup.awaitSettled(admin, 3, 3);
            assertThat(listed.getList("hosts", Document.class))
                    .map(host -> host.get("locality") + " " + host.get("shards"))
                    .containsExactly("rack2 0", "rack1 1", "rack0 1");
            assertThat(listed.getList("replicaSets", Document.class))
                    .map(set -> set.get("home", ""))
                    .containsExactlyInAnyOrder("", hosts.address(3), hosts.address(4));
            assertThat(copies(admin) - copies).isEqualTo(6);
            assertThat(orders(client).countDocuments()).isEqualTo(inserted.get());
        }
    }

    private void insertUntilRemoved(MongoClient client, String host) {
        Awaiting.await(Duration.ofMinutes(2), () -> {
            orders(client).insertOne(new Document("_id", inserted.getAndIncrement()));
            return !addresses(new Admin(client)).contains(host);
        });
    }

    private static long copies(Admin admin) {
        return admin.config("changelog").countDocuments(Filters.exists("details.change.add"));
    }

    private static List<String> addresses(Admin admin) {
        return admin.run("{listHosts: 1}").getList("hosts", Document.class).stream()
                .map(host -> host.getString("host"))
                .toList();
    }
}
