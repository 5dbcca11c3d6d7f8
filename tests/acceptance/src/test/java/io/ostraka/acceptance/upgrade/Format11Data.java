package io.ostraka.acceptance.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Filters;
import io.ostraka.acceptance.support.Admin;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/**
 * The additions of data format 11 in {@code crashed-0.8.0.zip}. {@code saas.users} has an ID index, and five documents for each of
 * the tenants {@code acme} and {@code bolt}. The first was moved to the zone {@code eu}, which is {@code shard1}. {@code old.words}
 * has a French text index.
 */
@NullMarked
final class Format11Data {
    private Format11Data() {}

    static void verify(MongoClient client) {
        Admin admin = new Admin(client);
        MongoCollection<Document> users = client.getDatabase("saas").getCollection("users");
        assertThat(users.find()).hasSize(10);
        assertThat(users.find(Filters.eq("tenant", "acme"))).hasSize(5);
        assertThatThrownBy(() -> users.insertOne(new Document("_id", "acme0").append("tenant", "bolt")))
                .hasMessageContaining("E11000");
        assertThat(admin.config("tags").find(Filters.eq("ns", "saas.users")))
                .singleElement()
                .satisfies(range -> assertThat(range).containsEntry("tag", "eu").containsKey("tenant"));
        assertThat(admin.owners("saas.users")).containsExactlyInAnyOrder("shard0", "shard1");

        assertThat(client.getDatabase("old").getCollection("words").find(Filters.text("école")))
                .hasSize(1);
        assertThat(admin.run("{getClusterParameter: ['deletedDataRetention', 'directShardAccess']}")
                        .getList("clusterParameters", Document.class))
                .containsExactlyInAnyOrder(
                        Document.parse("{_id: 'deletedDataRetention', seconds: 2000000000}"),
                        Document.parse("{_id: 'directShardAccess', reject: true}"));
    }
}
