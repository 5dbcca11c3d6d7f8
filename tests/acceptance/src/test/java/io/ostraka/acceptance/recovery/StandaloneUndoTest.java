package io.ostraka.acceptance.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.undo.UndoRun;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.bson.BsonTimestamp;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the undo tool against a server with the options of the {@code mongo} image. */
@NullMarked
@Timeout(180)
class StandaloneUndoTest {
    @Test
    @Tag("long")
    void everyModeWorksOnAStrictStandaloneServer(@TempDir Path root) throws IOException {
        try (Mongod server =
                new Mongod(root.resolve("data"), "--setParameter", "strictStandalone=true", "--auth").start()) {
            new Admin(server.client()).run("{createUser: 'root', pwd: 'secret', roles: ['root']}");
            String uri = "mongodb://root:secret@" + server.address();
            try (MongoClient client = MongoClients.create(uri)) {
                MongoCollection<Document> orders = client.getDatabase("shop").getCollection("orders");
                List<Document> documents = List.of(new Document("_id", 1), new Document("_id", 2));
                orders.insertMany(documents);
                BsonTimestamp time = now(client);
                orders.deleteMany(new Document());

                assertThat(new UndoRun(uri, "--ns", "shop").succeeds()).contains("delete", "shop.orders");
                Path saved = root.resolve("delete");
                assertThat(new UndoRun(uri, "--ns", "shop", "--time", time, "--dir", saved).succeeds())
                        .contains("insert 2");
                String applied = new UndoRun(uri, "--ns", "shop", "--time", time, "--dir", saved, "--apply").succeeds();
                assertThat(orders.find()).containsExactlyElementsOf(documents);
                new UndoRun(uri, "--revert", UndoRun.revertDirectory(applied), "--apply").succeeds();
                assertThat(orders.find()).isEmpty();

                // The rename leaves no trace of its source's database.
                client.getDatabase("staging").getCollection("new").insertOne(new Document());
                BsonTimestamp staged = now(client);
                new Admin(client).run("{renameCollection: 'staging.new', to: 'shop.orders', dropTarget: true}");
                assertThat(new UndoRun(
                                        uri,
                                        "--ns",
                                        "shop",
                                        "--time",
                                        staged,
                                        "--dir",
                                        root.resolve("rename"),
                                        "--apply")
                                .exitsWith(1))
                        .contains("another database was renamed to shop.orders");

                orders.drop();
                new UndoRun(uri, "--ns", "shop", "--time", time, "--dir", root.resolve("drop"), "--apply").succeeds();
                assertThat(orders.find()).containsExactlyElementsOf(documents);
                assertThat(new Admin(client).run("{hello: 1}")).doesNotContainKeys("setName", "hosts");
            }
        }
    }

    private static BsonTimestamp now(MongoClient client) {
        return client.getDatabase("shop")
                .runCommand(new Document("snapshotCatalog", 1))
                .get("atClusterTime", BsonTimestamp.class);
    }
}
