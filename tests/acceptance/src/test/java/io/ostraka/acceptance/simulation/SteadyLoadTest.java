package io.ostraka.acceptance.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.faults.LossyNetwork;
import io.ostraka.storage.StorageLimits;
import io.ostraka.storage.StorageResources;
import io.ostraka.testing.Seeds;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.bson.BsonArray;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Splitter, merger and balancer come to rest while documents are written on and on: hours of it, in simulated time. */
class SteadyLoadTest {
    private static final int DOCUMENTS = 300;
    private static final int BYTES = 20_000;
    private static final int BATCH = 50;
    private static final long BETWEEN_WRITES_NANOS = 1_000_000_000L;
    private static final int WRITES_AN_HOUR = 3_600;

    @Test
    @Tag("long")
    void nothingIsSplitMergedOrMovedInTheEnd() throws Exception {
        long seed = Seeds.fresh();
        Random random = new Random(seed);
        Scheduler scheduler = new Scheduler(seed);
        LossyNetwork network = new LossyNetwork(scheduler, seed, 0, 0);
        try (StorageResources resources = StorageResources.open(StorageLimits.DEFAULT);
                WorldFolder folder = new WorldFolder()) {
            scheduler.run(() -> {
                try (World world = new World(scheduler, random, network, folder.path(), resources, Mutant.NONE, 2)) {
                    Client client = world.client();
                    fill(client);
                    write(world, client, random);
                    Map<String, Integer> before = changes(client);
                    write(world, client, random);
                    Map<String, Integer> after = changes(client);
                    System.out.println("a steady load: " + before + ", an hour later " + after);
                    assertThat(before).as("seed %d", seed).containsKeys("multi-split", "moveChunk.commit");
                    assertThat(after).as("seed %d", seed).isEqualTo(before);
                }
            });
        }
    }

    private static BsonDocument document(int id) {
        return new BsonDocument("_id", new BsonInt32(id)).append("filler", new BsonBinary(new byte[BYTES]));
    }

    private static void fill(Client client) {
        BsonDocument unused = client.untilKnown(
                "config",
                BsonDocument.parse(
                        "{update: 'settings', updates: [{q: {_id: 'chunksize'}, u: {$set: {value: 1}}, upsert: true}]}"));
        unused = client.untilKnown("admin", BsonDocument.parse("{shardCollection: 'd.steady', key: {_id: 1}}"));
        for (int from = 0; from < DOCUMENTS; from += BATCH) {
            BsonArray batch = new BsonArray();
            for (int id = from; id < from + BATCH; id++) {
                batch.add(document(id));
            }
            unused = client.write(
                    World.DATABASE, new BsonDocument("insert", new BsonString("steady")).append("documents", batch));
        }
    }

    /** An hour long. */
    private static void write(World world, Client client, Random random) {
        for (int i = 0; i < WRITES_AN_HOUR; i++) {
            int id = random.nextInt(DOCUMENTS);
            BsonDocument update = new BsonDocument("q", new BsonDocument("_id", new BsonInt32(id)))
                    .append("u", document(id).append("n", new BsonInt32(i)));
            BsonDocument unused = client.write(
                    World.DATABASE,
                    new BsonDocument("update", new BsonString("steady"))
                            .append("updates", new BsonArray(java.util.List.of(update))));
            world.clock().pause(BETWEEN_WRITES_NANOS);
        }
    }

    /** How many changes of each kind there were. */
    private static Map<String, Integer> changes(Client client) {
        Map<String, Integer> changes = new TreeMap<>();
        for (BsonDocument each : client.all(
                "config",
                BsonDocument.parse(
                        "{find: 'changelog', batchSize: 10000, filter: {ns: 'd.steady'}, projection: {what: 1}}"))) {
            changes.merge(each.getString("what").getValue(), 1, Integer::sum);
        }
        return changes;
    }
}
