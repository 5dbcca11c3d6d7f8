package io.ostraka.acceptance.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/**
 * Writes to {@code d.c} through every router, and checks that each acknowledged write was applied exactly once. Documents
 * have equal values in {@code _id} and {@code k}, and either can be the shard key.
 */
@NullMarked
final class CheckedWriters {
    private static final Duration MAX_PAUSE = Duration.ofMillis(500);

    private final World world;
    private final Random random;

    /** The acknowledged increments of each document. */
    private final Map<Integer, Integer> counters = new TreeMap<>();

    private final List<Runnable> retries = new ArrayList<>();
    private final int initialDocuments;
    private int nextId;
    private int writes;
    private boolean stopped;

    CheckedWriters(World world, long seed, int initialDocuments) {
        this.world = world;
        this.initialDocuments = initialDocuments;
        random = new Random(seed);
        var _ = insert(world.client(), initialDocuments);
    }

    /** Runs the work under writes. */
    void during(Runnable work) {
        List<Runnable> tasks = new ArrayList<>();
        for (int router = 0; router < world.routers().size(); router++) {
            Client client = world.clientOfRouter(router);
            tasks.add(() -> write(client));
        }
        tasks.add(() -> {
            try {
                work.run();
            } finally {
                stopped = true;
            }
        });
        stopped = false;
        World.together(tasks);
    }

    /** Increments a document in a session of its own. {@link #check} retries that write, wherever the document is by then. */
    void incrementAndRetryLater(int id) {
        Client client = world.client();
        BsonDocument command = increment(client, id);
        retries.add(() -> retry(client, command));
    }

    private void write(Client client) {
        while (!stopped) {
            BsonDocument command =
                    random.nextInt(4) == 0 ? insert(client, 1) : increment(client, random.nextInt(initialDocuments));
            world.clock().pause(random.nextLong(MAX_PAUSE.toNanos()));
            if (random.nextBoolean()) {
                retry(client, command);
            }
        }
    }

    private BsonDocument insert(Client client, int count) {
        BsonArray documents = new BsonArray();
        for (int i = 0; i < count; i++) {
            int id = nextId++;
            documents.add(BsonDocument.parse("{_id: " + id + ", k: " + id + ", n: 0}"));
            counters.put(id, 0);
        }
        BsonDocument command =
                BsonDocument.parse("{insert: 'c', ordered: false}").append("documents", documents);
        assertWritten(client.write(World.DATABASE, command), count);
        writes++;
        return command;
    }

    private BsonDocument increment(Client client, int id) {
        BsonDocument command = BsonDocument.parse(
                "{update: 'c', updates: [{q: {_id: " + id + ", k: " + id + "}, u: {$inc: {n: 1}}}]}");
        assertWritten(client.write(World.DATABASE, command), 1);
        counters.merge(id, 1, Integer::sum);
        writes++;
        return command;
    }

    private static void retry(Client client, BsonDocument command) {
        assertWritten(client.untilKnown(World.DATABASE, command), 1);
    }

    private static void assertWritten(BsonDocument reply, int count) {
        assertThat(reply).doesNotContainKey("writeErrors");
        assertThat(reply.getNumber("n").intValue()).as("%s", reply).isEqualTo(count);
    }

    /** Compares the collection with the acknowledged writes, and returns their number. */
    int check() {
        retries.forEach(Runnable::run);
        Map<Integer, Integer> stored = new TreeMap<>();
        for (BsonDocument document :
                world.client().all(World.DATABASE, BsonDocument.parse("{find: 'c', batchSize: 1000000}"))) {
            assertThat(stored.put(
                            document.getInt32("_id").getValue(),
                            document.getInt32("n").getValue()))
                    .as("a second copy of %s", document)
                    .isNull();
        }
        assertThat(stored).containsExactlyInAnyOrderEntriesOf(counters);
        return writes;
    }
}
