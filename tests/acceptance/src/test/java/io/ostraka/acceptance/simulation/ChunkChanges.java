package io.ostraka.acceptance.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.support.Layouts;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import java.util.List;
import java.util.Random;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.bson.BsonValue;

/** Splits, merges and moves the chunks of a collection, and gives it another key. */
final class ChunkChanges {
    private static final int CHANGES = 6;

    private final World world;
    private final Random random;
    private final String namespace;
    private int moves;
    private int reshardings;

    ChunkChanges(World world, Random random, String namespace) {
        this.world = world;
        this.random = random;
        this.namespace = namespace;
    }

    private BsonDocument json(String json, Object... parts) {
        return BsonDocument.parse(String.format(json, parts));
    }

    /** The chunks there are now. They meet end to end, at every moment. */
    List<BsonDocument> chunks(Client client) {
        BsonDocument row = client.all("config", json("{find: 'collections', filter: {_id: '%s'}}", namespace))
                .getFirst();
        BsonDocument find = new BsonDocument("find", new BsonString("chunks"))
                .append("filter", new BsonDocument("uuid", row.get("uuid")))
                .append("sort", new BsonDocument("min", new BsonInt32(1)));
        List<BsonDocument> chunks = client.all("config", find);
        if (chunks.isEmpty()) {
            return chunks(client); // resharded between the two looks
        }
        for (int i = 1; i < chunks.size(); i++) {
            assertThat(chunks.get(i).get("min"))
                    .as("chunks meet: %s", chunks)
                    .isEqualTo(chunks.get(i - 1).get("max"));
        }
        for (String field : row.getDocument("key").keySet()) {
            assertThat(chunks.getFirst().getDocument("min").get(field)).isEqualTo(new org.bson.BsonMinKey());
            assertThat(chunks.getLast().getDocument("max").get(field)).isEqualTo(new org.bson.BsonMaxKey());
        }
        return chunks;
    }

    /** Changes them; whatever is refused is refused. */
    void work() {
        Client client = world.client();
        boolean reshards = random.nextInt(6) == 0;
        for (int i = 0; i < CHANGES; i++) {
            world.pause(random);
            List<BsonDocument> chunks = chunks(client);
            boolean resharding = reshards && i == CHANGES / 2;
            try {
                if (resharding) {
                    reshard(client);
                } else {
                    one(client, chunks, chunks.get(random.nextInt(chunks.size())));
                }
            } catch (CommandException e) {
                // The copy of a resharding that is not complete is refused in the end, and must not come about. A move
                // ends so too, when the collection is changed meanwhile.
                if (e.code() == ErrorCode.INTERNAL_ERROR || resharding && e.code() == ErrorCode.OPERATION_FAILED) {
                    throw e;
                }
            }
        }
    }

    private void reshard(Client client) {
        String key = List.of("{_id: 1}", "{_id: 'hashed'}", "{k: 1, _id: 1}").get(random.nextInt(3));
        BsonDocument unused = client.once(
                "admin",
                json(
                        "{reshardCollection: '%s', key: %s, numInitialChunks: %d, layout: '%s'}",
                        namespace, key, 1 + random.nextInt(3), Layouts.draw(random)));
        reshardings++;
    }

    private void one(Client client, List<BsonDocument> chunks, BsonDocument chunk) {
        BsonValue min = chunk.get("min");
        BsonValue max = chunk.get("max");
        int next = chunks.indexOf(chunk) + 1;
        if (chunks.size() < 3) {
            BsonDocument unused =
                    client.once("admin", json("{split: '%s'}", namespace).append("find", min));
        } else if (next < chunks.size()
                && random.nextInt(4) == 0
                && chunks.get(next).get("shard").equals(chunk.get("shard"))) {
            BsonArray bounds = new BsonArray(List.of(min, chunks.get(next).get("max")));
            BsonDocument unused =
                    client.once("admin", json("{mergeChunks: '%s'}", namespace).append("bounds", bounds));
        } else {
            String to = chunk.getString("shard").getValue().equals("shard0") ? "shard1" : "shard0";
            BsonDocument unused = client.once(
                    "admin",
                    json("{moveChunk: '%s', to: '%s', _waitForDelete: %s}", namespace, to, random.nextBoolean())
                            .append("bounds", new BsonArray(List.of(min, max))));
            moves++;
        }
    }

    int moves() {
        return moves;
    }

    int reshardings() {
        return reshardings;
    }
}
