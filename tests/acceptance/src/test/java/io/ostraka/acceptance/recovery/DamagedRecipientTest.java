package io.ostraka.acceptance.recovery;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import io.ostraka.acceptance.recovery.LocalMembers.Node;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.ClusterByHand;
import io.ostraka.core.file.Directories;
import io.ostraka.server.process.MemberProcess.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@NullMarked
@Tag("long")
class DamagedRecipientTest {
    @Test
    void migrationRollsBack(@TempDir Path root, @TempDir Path recipientRoot) throws IOException {
        try (LocalMembers members = new LocalMembers();
                ClusterByHand cluster = new ClusterByHand(root, 1);
                MongoClient client = cluster.client()) {
            Admin admin = new Admin(client);
            cluster.shard("a", 1);
            Node recipient = members.replicaSet(Kind.SHARD, recipientRoot, 1).getFirst();
            Document hello = recipient.admin().run("{hello: 1}");
            admin.run(new Document("addShard", hello.get("setName") + "/" + hello.get("me")).append("name", "b"));
            admin.run("{enableSharding: 'd', primaryShard: 'b'}");
            admin.run("{shardCollection: 'd.c', key: {k: 1}, uniqueIds: false}");
            admin.run("{moveRange: 'd.c', min: {k: 0}, max: {k: 9}, toShard: 'a', waitForDelete: true}");
            MongoCollection<Document> collection = client.getDatabase("d").getCollection("c");
            List<Document> documents = LocalMembers.documents(0, 100, 5_000);
            collection.insertMany(documents);
            // The recipient must read its own document with this _id.
            collection.insertOne(Document.parse("{_id: 50, k: 1}"));
            recipient.admin().run("{fsync: 1}");
            recipient = members.restartWithEmptyCaches(recipient);
            ReplicaSets.awaitPrimary(recipient.client());
            damage(recipient, documents.get(50).get("padding", byte[].class));

            assertThatThrownBy(() -> admin.run("{moveChunk: 'd.c', find: {k: 1}, to: 'b', maxTimeMS: 20000}"))
                    .hasMessageContaining(".sst");
            assertThat(collection.find(new Document("k", 1))).hasSize(1);
            client.getDatabase("d").runCommand(Document.parse("{drop: 'c', maxTimeMS: 20000}"));
        }
    }

    static void damage(Node node, byte[] value) throws IOException {
        damage(node.directory().resolve("db"), value);
    }

    static void damage(Path store, byte[] value) throws IOException {
        String part = new String(value, 100, 16, ISO_8859_1);
        for (Path table : Directories.list(store, ".*sst")) {
            String damaged = Files.readString(table, ISO_8859_1).replace(part, "x".repeat(part.length()));
            Files.writeString(table, damaged, ISO_8859_1, StandardOpenOption.WRITE);
        }
    }
}
