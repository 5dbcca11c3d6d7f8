package io.ostraka.acceptance.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.placement.Namespace;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import org.bson.BsonArray;
import org.bson.BsonDocument;

/**
 * The documents of a collection as its clients know them: what was acknowledged, and what may have happened. Documents from 0 to
 * {@link #FIRST} are there from the beginning and stay.
 */
final class Documents {
    static final int FIRST = 16;
    private static final int WRITES = 8;
    private static final int STATEMENTS = 3;

    private final World world;
    private final Random random;
    private final String collection;
    /** Those that are there, with how often each was incremented. */
    private final Map<Integer, Integer> acknowledged = new TreeMap<>();
    /** Those that may be seen: who is being inserted or deleted, too. */
    private final Set<Integer> possible = new HashSet<>();
    /** The same since somebody has begun to look, who may see what is gone by the end. */
    private final Set<Integer> possibleSince = new HashSet<>();
    /** How often all were incremented: by statements that succeeded, and by all. */
    private int everywhere;

    private int everywhereAtMost;

    Documents(World world, Random random, String collection) {
        this.world = world;
        this.random = random;
        this.collection = collection;
    }

    void insertFirst(Client client) {
        for (int id = 0; id < FIRST; id++) {
            insert(client, id);
        }
    }

    private BsonDocument json(String json, Object... parts) {
        return BsonDocument.parse(String.format(json, parts));
    }

    private void insert(Client client, int id) {
        possible.add(id);
        possibleSince.add(id);
        BsonDocument document = json("{_id: %d, k: %d, n: 0, m: 0}", id, id % 5);
        if (!world.mutations().insert(new Namespace(World.DATABASE, collection), document, random)) {
            BsonDocument insert =
                    json("{insert: '%s'}", collection).append("documents", new BsonArray(List.of(document)));
            BsonDocument reply = client.write(World.DATABASE, insert);
            assertThat(reply).as("insert of %d", id).doesNotContainKey("writeErrors");
        }
        acknowledged.put(id, 0);
    }

    private void delete(Client client, int id) {
        acknowledged.remove(id);
        BsonDocument reply = client.write(
                World.DATABASE,
                json("{delete: '%s', deletes: [{q: {_id: %d, k: %d}, limit: 1}]}", collection, id, id % 5));
        assertThat(reply.getInt32("n").getValue())
                .as("delete of %d: %s", id, reply)
                .isEqualTo(1);
        possible.remove(id);
    }

    private BsonDocument increment(int id) {
        return json("{update: '%s', updates: [{q: {_id: %d, k: %d}, u: {$inc: {n: 1}}}]}", collection, id, id % 5);
    }

    private void increment(Client client, int id) {
        BsonDocument reply = client.write(World.DATABASE, increment(id));
        assertThat(reply.getInt32("n").getValue())
                .as("update of %d: %s", id, reply)
                .isEqualTo(1);
        acknowledged.merge(id, 1, Integer::sum);
    }

    /** Increments some documents, each for a client that will ask again when everything is elsewhere. */
    List<Runnable> incrementEarly() {
        List<Runnable> again = new ArrayList<>();
        for (int id = 0; id < FIRST; id += FIRST / 4) {
            Client client = world.client();
            BsonDocument command = increment(id);
            BsonDocument first = client.write(World.DATABASE, command);
            acknowledged.merge(id, 1, Integer::sum);
            again.add(() -> assertThat(client.untilKnown(World.DATABASE, command)
                            .getInt32("n")
                            .getValue())
                    .as("the same answer")
                    .isEqualTo(first.getInt32("n").getValue()));
        }
        return again;
    }

    /** Writes single documents. @param writer a number of its own */
    void write(int writer) {
        Client client = world.client();
        int last = -1;
        for (int i = 0; i < WRITES; i++) {
            world.pause(random);
            if (last >= 0 && random.nextInt(4) == 0) {
                delete(client, last);
                last = -1;
            } else if (random.nextBoolean()) {
                last = FIRST + random.nextInt(10) * 1000 + writer * 100 + i;
                insert(client, last);
            } else {
                increment(client, random.nextInt(FIRST));
            }
        }
    }

    /** Writes all documents with one statement, which ends with an error where its outcome is unknown. */
    void writeAll() {
        Client client = world.client();
        for (int i = 0; i < STATEMENTS; i++) {
            world.pause(random);
            everywhereAtMost++;
            try {
                BsonDocument reply = client.once(
                        World.DATABASE,
                        json(
                                "{update: '%s', updates: [{q: {m: {$gte: 0}}, u: {$inc: {m: 1}}, multi: true}]}",
                                collection));
                if (!reply.containsKey("writeErrors")) {
                    everywhere++;
                }
            } catch (CommandException unknown) {
                // Done to each document once or not at all.
            }
        }
    }

    /** Counts or reads all of them, whatever happens meanwhile. One looks at a time. */
    void look(Client client) {
        Set<Integer> before = new HashSet<>(acknowledged.keySet());
        possibleSince.clear();
        possibleSince.addAll(possible);
        if (random.nextBoolean()) {
            int counted = client.untilKnown(World.DATABASE, json("{count: '%s'}", collection))
                    .getNumber("n")
                    .intValue();
            before.retainAll(acknowledged.keySet());
            assertThat(counted).as("count").isBetween(before.size(), possibleSince.size());
        } else {
            Set<Integer> seen = see(client).keySet();
            before.retainAll(acknowledged.keySet());
            assertThat(seen).as("what was acknowledged is seen").containsAll(before);
            assertThat(possibleSince).as("nothing else is seen").containsAll(seen);
        }
    }

    private Map<Integer, BsonDocument> see(Client client) {
        Map<Integer, BsonDocument> seen = new TreeMap<>();
        for (BsonDocument each : client.all(
                World.DATABASE, json("{find: '%s', batchSize: 1000, projection: {n: 1, m: 1}}", collection))) {
            assertThat(seen.put(each.getInt32("_id").getValue(), each))
                    .as("seen twice: %s", each)
                    .isNull();
        }
        return seen;
    }

    /** When everybody has ended: what was acknowledged is there, as often as it was, and nothing else. */
    void check(Client client) {
        Map<Integer, BsonDocument> seen = see(client);
        assertThat(seen.keySet()).as("what is there at the end").isEqualTo(acknowledged.keySet());
        acknowledged.forEach(
                (id, times) -> assertThat(seen.get(id).getNumber("n").intValue())
                        .as("increments of %d", id)
                        .isEqualTo(times));
        for (int id = 0; id < FIRST; id++) {
            assertThat(seen.get(id).getNumber("m").intValue())
                    .as("increments of all, of %d", id)
                    .isBetween(everywhere, everywhereAtMost);
        }
        int counted = client.untilKnown(World.DATABASE, json("{count: '%s'}", collection))
                .getNumber("n")
                .intValue();
        assertThat(counted).as("count at the end").isEqualTo(acknowledged.size());
    }
}
