package io.ostraka.acceptance.clients;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.MongoException;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.Updates;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.Clients;
import io.ostraka.acceptance.support.ClusterByHand;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import io.ostraka.server.process.MemberProcess;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** All that {@code sh.help()} names, called in mongosh; the scripts are {@code helpers.js} and {@code many-chunks.js}. */
class ShellHelpersTest {
    /** The long operations that the shell ends, each kept from ending by itself by a transaction on its collection. */
    private static final Map<String, String> HELD = Map.of(
            "held.keys", "{reshardCollection: 'held.keys', key: {other: 1}, uniqueIds: false}",
            "held.plain", "{moveCollection: 'held.plain', toShard: 'two'}",
            "held.spread", "{unshardCollection: 'held.spread', toShard: 'two'}");

    /**
     * How many times the reading of all chunks {@code sh.status()} may take: it reads them twice, once on the config servers,
     * and asks some twenty things more. Measured were 1 to 2.
     */
    private static final int READINGS = 10;

    private static String script(String name) throws IOException {
        try (InputStream in = ShellHelpersTest.class.getResourceAsStream(name)) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    @Test
    @Tag("long")
    void everyHelperRuns(@TempDir Path folder) throws IOException {
        Clients.assumePresent();
        try (ClusterByHand cluster = new ClusterByHand(folder, 1)) {
            cluster.shard("one", 1);
            cluster.shard("two", 1);
            List<String> third = cluster.set(MemberProcess.Kind.SHARD, "three", 1);
            try (MongoClient client = cluster.client();
                    ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
                    ClientSession session = client.startSession()) {
                begin(client, session, threads);
                Clients.Ran ran = Clients.mongoshFile(
                        "mongodb://" + cluster.router() + "/test",
                        "const THIRD = 'three/" + third.getFirst() + "';\n" + script("helpers.js"));
                assertThat(ran.output())
                        .containsPattern("(?m)^all \\d+ ran$")
                        .doesNotContain("MISSING")
                        .doesNotContain("FAILED")
                        .doesNotContain("WRONG");
                session.abortTransaction();
            }
        }
    }

    /** Begins what {@link #HELD} says and comes back when each is under way. */
    private static void begin(MongoClient client, ClientSession session, ExecutorService threads) {
        Admin admin = new Admin(client);
        Document unused = admin.run("{enableSharding: 'held', primaryShard: 'one'}");
        for (String namespace : HELD.keySet()) {
            MongoCollection<Document> held = collection(client, namespace);
            held.insertOne(new Document("_id", 1).append("k", 1).append("other", 1));
            if (!namespace.equals("held.plain")) {
                Document unusedSharded = admin.run("{shardCollection: '" + namespace + "', key: {_id: 1}}");
            }
        }
        // Once moved it is in the catalog; to bring it there would wait for the transaction.
        for (String shard : List.of("two", "one")) {
            Document unusedMoved = admin.run("{moveCollection: 'held.plain', toShard: '" + shard + "'}");
        }
        session.startTransaction();
        HELD.forEach((namespace, command) -> {
            collection(client, namespace).updateOne(session, Filters.eq("_id", 1), Updates.inc("n", 1));
            CompletableFuture<Void> unusedEnd = CompletableFuture.runAsync(() -> ended(admin, command), threads);
        });
        HELD.keySet()
                .forEach(namespace -> Awaiting.await(() ->
                        admin.row(namespace) != null && admin.row(namespace).containsKey("reshardingFields")));
    }

    private static MongoCollection<Document> collection(MongoClient client, String namespace) {
        return client.getDatabase("held").getCollection(namespace.substring("held.".length()));
    }

    /** Runs one to its end, which is that the shell aborts it. */
    private static void ended(Admin admin, String command) {
        try {
            Document unused = admin.run(command);
        } catch (MongoException aborted) {
            assertThat(aborted.getCode()).as(command).isEqualTo(341);
        }
    }

    @Test
    @Tag("long")
    void statusOfManyChunksCostsLittleMoreThanReadingThem() throws IOException {
        Clients.assumePresent();
        try (EmbeddedCluster cluster = EmbeddedCluster.start(ClusterSettings.DEFAULT)) {
            String output = Clients.mongoshFile(cluster.connectionString(), script("many-chunks.js"))
                    .output();
            Matcher told =
                    Pattern.compile("chunks=5000 reading=(\\d+) status=(\\d+)").matcher(output);
            assertThat(told.find()).as(output).isTrue();
            System.out.println("sh.status() " + told.group() + " ms");
            assertThat(Integer.parseInt(told.group(2)))
                    .as(output)
                    .isLessThan(READINGS * Integer.parseInt(told.group(1)));
        }
    }
}
