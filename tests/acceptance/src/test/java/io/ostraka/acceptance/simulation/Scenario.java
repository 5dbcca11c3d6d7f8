package io.ostraka.acceptance.simulation;

import io.ostraka.acceptance.support.Layouts;
import java.util.List;
import java.util.Random;
import org.bson.BsonDocument;

/**
 * One collection that is written, counted and read while its chunks are split, merged and moved, and leaders and messages are
 * lost. What was acknowledged is there once at the end, and at all times counts and scans show each document once.
 */
final class Scenario {
    private static final int LOOKS = 5;
    private static final int SELDOM = 20;
    private static final long TEN_MINUTES_NANOS = 600_000_000_000L;
    private static final List<String> KEYS = List.of("{_id: 1}", "{_id: 'hashed'}", "{k: 1, _id: 1}");

    private final World world;
    private final Random random;
    private final String namespace;
    private final Documents documents;
    private final ChunkChanges changes;

    Scenario(World world, long seed, String collection) {
        this.world = world;
        random = new Random(seed);
        namespace = World.DATABASE + "." + collection;
        documents = new Documents(world, random, collection);
        changes = new ChunkChanges(world, random, namespace);
    }

    ChunkChanges changes() {
        return changes;
    }

    void run() {
        Client client = world.client();
        BsonDocument unused = client.untilKnown(
                "admin",
                BsonDocument.parse("{shardCollection: '" + namespace + "', key: "
                        + KEYS.get(random.nextInt(KEYS.size())) + ", layout: '" + Layouts.draw(random) + "'}"));
        documents.insertFirst(client);
        List<Runnable> askedAgain = documents.incrementEarly();
        if (random.nextInt(SELDOM) == 0) {
            world.clock().pause(TEN_MINUTES_NANOS);
        }
        world.failures().begin();
        World.together(List.of(
                () -> documents.write(1),
                () -> documents.write(2),
                documents::writeAll,
                changes::work,
                this::look,
                () -> world.failures().work(random)));
        world.failures().stop();
        world.settle();
        askedAgain.forEach(Runnable::run);
        List<BsonDocument> ignored = changes.chunks(client);
        documents.check(client);
    }

    private void look() {
        Client client = world.client();
        for (int i = 0; i < LOOKS; i++) {
            world.pause(random);
            documents.look(client);
            List<BsonDocument> unused = changes.chunks(client);
        }
    }
}
