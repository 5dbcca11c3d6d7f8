package io.ostraka.acceptance.sync;

import static io.ostraka.sync.client.Bsons.doc;
import static io.ostraka.sync.client.Bsons.flag;
import static io.ostraka.sync.client.Bsons.text;
import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.MongoException;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import io.ostraka.sync.client.Failures;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.bson.BsonDocument;
import org.bson.RawBsonDocument;

/** An embedded cluster with a client of its database {@code shop}. */
final class Side implements AutoCloseable {
    final EmbeddedCluster cluster;
    final MongoClient client;
    final String uri;

    Side(int number, ClusterSettings settings) {
        cluster = EmbeddedCluster.start(settings.withPort(port(number)));
        uri = cluster.connectionString();
        client = MongoClients.create(uri);
    }

    /** Returns 0 for free ports, unless {@code ostraka.firstPort} is set. */
    static int port(int number) {
        int first = Integer.getInteger("ostraka.firstPort", 0);
        return first == 0 ? 0 : first + 20 * number;
    }

    MongoCollection<RawBsonDocument> collection(String name) {
        return client.getDatabase("shop").getCollection(name, RawBsonDocument.class);
    }

    void run(String... commands) {
        for (String command : commands) {
            assertThat(client.getDatabase("shop").runCommand(BsonDocument.parse(command)))
                    .doesNotContainKey("writeErrors");
        }
    }

    void admin(String command) {
        client.getDatabase("admin").runCommand(BsonDocument.parse(command));
    }

    boolean isWritable() {
        try {
            collection("absent").deleteOne(doc());
            return true;
        } catch (MongoException e) {
            assertThat(e.getCode()).isEqualTo(Failures.WRITES_BLOCKED);
            return false;
        }
    }

    SyncProcess start(String step, Side target, String... options) {
        return SyncProcess.start(step, uri, target.uri, options);
    }

    /** Reads options, indexes, shard keys and document bytes without the tool's code. */
    Map<String, Object> contents() {
        Map<String, Object> all = new TreeMap<>();
        for (BsonDocument entry : client.getDatabase("shop").listCollections(BsonDocument.class)) {
            String name = text(entry, "name");
            if (name.startsWith("system.")) {
                continue;
            }
            all.put(name + " options", entry.get("options"));
            if (!text(entry, "type").equals("view")) {
                List<ByteBuffer> bytes = collection(name)
                        .find()
                        .map(document -> document.getByteBuffer().asNIO())
                        .into(new ArrayList<>());
                all.put(
                        name,
                        flag(entry.getDocument("options"), "capped")
                                ? bytes
                                : bytes.stream().sorted().toList());
                all.put(
                        name + " indexes",
                        collection(name).listIndexes(BsonDocument.class).into(new HashSet<>()));
            }
        }
        client.getDatabase("config")
                .getCollection("collections")
                .find(doc("unsplittable", doc("$ne", true)))
                .forEach(entry -> all.put(entry.get("_id") + " key", entry.get("key")));
        return all;
    }

    @Override
    public void close() {
        client.close();
        cluster.close();
    }
}
