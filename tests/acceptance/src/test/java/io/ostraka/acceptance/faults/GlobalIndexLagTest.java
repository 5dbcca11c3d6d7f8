package io.ostraka.acceptance.faults;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.ReadPreference;
import com.mongodb.WriteConcern;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.Updates;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.ClusterByHand;
import java.nio.file.Path;
import java.util.stream.IntStream;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Reads by a global index while a secondary that holds its entries does not replicate. */
@NullMarked
class GlobalIndexLagTest {
    private static final int DOCUMENTS = 100;

    @Test
    void laggingEntriesHideNoDocumentOfAnotherShard(@TempDir Path directory) {
        try (ClusterByHand cluster = new ClusterByHand(directory, 1)) {
            cluster.shard("a", 3);
            cluster.shard("b", 1);
            try (MongoClient client = cluster.client();
                    MongoClient lagging =
                            ClusterByHand.direct(cluster.members("a").getLast())) {
                Admin admin = new Admin(client);
                admin.run("{enableSharding: 'd', primaryShard: 'a'}");
                admin.run("{shardCollection: 'd.c', key: {_id: 1}}");
                admin.run("{moveRange: 'd.c', min: {_id: 0}, max: {_id: MaxKey}, toShard: 'b'}");
                MongoCollection<Document> collection = client.getDatabase("d")
                        .getCollection("c")
                        .withReadPreference(ReadPreference.secondaryPreferred());
                collection.insertMany(IntStream.range(0, DOCUMENTS)
                        .mapToObj(i -> new Document("_id", i).append("u", i))
                        .toList());
                client.getDatabase("d")
                        .runCommand(Document.parse(
                                "{createIndexes: 'c', indexes: [{key: {u: 1}, name: 'u_1', global: true}]}"));
                // Waits until all members of shard a have the index.
                client.getDatabase("d")
                        .getCollection("marker")
                        .withWriteConcern(WriteConcern.W3)
                        .insertOne(new Document());

                new Admin(lagging).run("{fsync: 1, lock: true}");
                try {
                    collection.updateMany(Filters.empty(), Updates.inc("u", DOCUMENTS));
                    for (int i = 0; i < DOCUMENTS; i++) {
                        assertThat(collection
                                        .find(Filters.in("u", i, i + DOCUMENTS))
                                        .first())
                                .containsEntry("_id", i);
                    }
                    assertThat(collection.find(Filters.eq("u", 0)).explain().toJson())
                            .contains("a global index needs read preference primary")
                            .doesNotContain("globalIndexLookup", "suggestedGlobalIndex");
                } finally {
                    new Admin(lagging).run("{fsyncUnlock: 1}");
                }
            }
        }
    }
}
