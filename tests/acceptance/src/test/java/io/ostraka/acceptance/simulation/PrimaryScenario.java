package io.ostraka.acceptance.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;

/**
 * A database that gets another primary shard again and again, while collections are made in it by writing to them and leaders and
 * messages are lost. Each of them is there in the end, once and with all documents: clients that are told late where the database is
 * must not make another one of the name.
 */
final class PrimaryScenario {
    private static final int MOVES = 4;
    private static final int COLLECTIONS = 15;

    private final World world;
    private final Random random;
    private final String database;
    /** What each collection must hold. */
    private final Map<String, Set<Integer>> made = new TreeMap<>();

    PrimaryScenario(World world, long seed, String database) {
        this.world = world;
        random = new Random(seed);
        this.database = database;
    }

    void run() {
        Client client = world.client();
        BsonDocument unused = client.untilKnown(
                "admin",
                new BsonDocument("enableSharding", new BsonString(database))
                        .append("primaryShard", new BsonString("shard0")));
        world.failures().begin();
        World.together(List.of(this::move, () -> make(0), () -> make(1), () -> make(2), () -> {
            for (int i = 0; i < MOVES; i++) {
                world.failures().work(random);
            }
        }));
        world.failures().stop();
        world.settle();
        check(client);
    }

    private void move() {
        Client client = world.client();
        for (int i = 1; i <= MOVES; i++) {
            world.pause(random);
            BsonDocument move = new BsonDocument("movePrimary", new BsonString(database))
                    .append("to", new BsonString("shard" + i % 2));
            world.story().tell(move.toJson());
            try {
                BsonDocument unused = client.untilKnown("admin", move);
            } catch (CommandException refused) {
                assertThat(refused.code())
                        .as("%s", refused.getMessage())
                        .isNotIn(ErrorCode.INTERNAL_ERROR, ErrorCode.MAX_TIME_MS_EXPIRED);
            }
            world.story().tell("done: " + move.toJson());
        }
    }

    private void make(int maker) {
        Client client = world.client();
        for (int i = 0; i < COLLECTIONS; i++) {
            world.pause(random);
            String name = "made" + i;
            BsonDocument reply = client.write(
                    database, BsonDocument.parse("{insert: '%s', documents: [{_id: %d}]}".formatted(name, maker)));
            assertThat(reply).doesNotContainKey("writeErrors");
            boolean unused = made.computeIfAbsent(name, _ -> new TreeSet<>()).add(maker);
            world.story().tell(database + " " + name + " has " + maker);
        }
    }

    private void check(Client client) {
        assertThat(client.all(database, new BsonDocument("checkMetadataConsistency", new BsonInt32(1))))
                .isEmpty();
        made.forEach((name, ids) -> assertThat(client.all(database, new BsonDocument("find", new BsonString(name))))
                .as(name)
                .extracting(document -> document.getInt32("_id").getValue())
                .containsExactlyInAnyOrderElementsOf(ids));
        BsonDocument unused = client.untilKnown(database, new BsonDocument("dropDatabase", new BsonInt32(1)));
    }
}
