package io.ostraka.acceptance.recovery;

import com.mongodb.MongoException;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import java.util.stream.IntStream;
import org.bson.Document;

/** Administers and inspects test replica sets through direct connections. */
final class ReplicaSets {
    private ReplicaSets() {}

    static MongoCollection<Document> data(MongoClient client) {
        return client.getDatabase("d").getCollection("c");
    }

    /** Only the first host can become primary. */
    static Document config(int version, String... hosts) {
        return new Document("_id", "rs")
                .append("version", version)
                .append(
                        "members",
                        IntStream.range(0, hosts.length)
                                .mapToObj(i -> new Document("_id", i)
                                        .append("host", hosts[i])
                                        .append("priority", i == 0 ? 1 : 0))
                                .toList());
    }

    static void initiate(MongoClient client, String... hosts) {
        new Admin(client).run(new Document("replSetInitiate", config(1, hosts)));
    }

    static void reconfigure(MongoClient client, int version, String... hosts) {
        new Admin(client).run(new Document("replSetReconfig", config(version, hosts)));
    }

    static void awaitPrimary(MongoClient client) {
        Awaiting.await(() -> new Admin(client).run("{hello: 1}").getBoolean("isWritablePrimary"));
    }

    static String hash(MongoClient client) {
        return client.getDatabase("d").runCommand(new Document("dbHash", 1)).getString("md5");
    }

    /** Returns false while the member is down or cannot serve reads. */
    static boolean hasHash(MongoClient client, String expected) {
        try {
            return hash(client).equals(expected);
        } catch (MongoException | IllegalStateException unavailable) {
            return false;
        }
    }
}
