package io.ostraka.acceptance.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.bson.BsonDocument;
import org.bson.BsonInt32;

/**
 * A database whose collections are made, dropped, renamed, sharded, moved and indexed by several clients at the same time, while
 * leaders and messages are lost. Every request has an answer before long; in the end nothing is half done, everybody can write to
 * each name, and a collection that is never dropped holds what was acknowledged.
 */
final class ChangesScenario {
    private static final int CHANGERS = 3;
    private static final int CHANGES = 8;
    private static final int INSERTS = 10;
    /** Longer than a change waits for another one, and that one for a shard that is away. */
    private static final long PATIENCE_MILLIS = 900_000;

    private static final List<String> NAMES = List.of("c0", "c1");

    private final World world;
    private final Random random;
    private final String database;
    private final Set<Integer> sent = new TreeSet<>();
    private final Set<Integer> acknowledged = new TreeSet<>();

    ChangesScenario(World world, long seed, String database) {
        this.world = world;
        random = new Random(seed);
        this.database = database;
    }

    void run() {
        Client client = world.client();
        BsonDocument unused = client.untilKnown("admin", json("{shardCollection: '%s.kept', key: {k: 1}}", database));
        world.failures().begin();
        List<Runnable> work = new ArrayList<>();
        for (int i = 0; i < CHANGERS; i++) {
            work.add(() -> repeat(CHANGES, this::change));
        }
        work.add(() -> repeat(CHANGES, this::changeKept));
        work.add(() -> repeat(INSERTS, this::insert));
        work.add(() -> world.failures().work(random));
        World.together(work);
        world.failures().stop();
        world.settle();
        check(client);
    }

    /** Does something again and again, whatever is refused. */
    private void repeat(int times, Consumer<Client> work) {
        Client client = world.client();
        for (int i = 0; i < times; i++) {
            world.pause(random);
            try {
                work.accept(client);
            } catch (CommandException refused) {
                assertThat(refused.code())
                        .as("%s", refused.getMessage())
                        .isNotIn(ErrorCode.INTERNAL_ERROR, ErrorCode.MAX_TIME_MS_EXPIRED);
            }
        }
    }

    private static BsonDocument json(String json, Object... parts) {
        return BsonDocument.parse(String.format(json, parts));
    }

    private void ask(Client client, String of, String json, Object... parts) {
        BsonDocument command = json(json, parts);
        String asked = of + " " + command.toJson();
        world.story().tell(asked);
        try {
            BsonDocument unused = client.once(of, command, PATIENCE_MILLIS);
            world.story().tell("done: " + asked);
        } catch (CommandException failed) {
            world.story().tell(failed.getMessage() + ": " + asked);
            if (failed.code() == ErrorCode.MAX_TIME_MS_EXPIRED) {
                throw new AssertionError("no answer to " + command.toJson(), failed);
            }
            throw failed;
        }
    }

    private void change(Client client) {
        String name = NAMES.get(random.nextInt(NAMES.size()));
        String other = NAMES.get(random.nextInt(NAMES.size()));
        String whole = database + "." + name;
        int field = random.nextInt(2);
        String shard = "shard" + random.nextInt(2);
        switch (random.nextInt(18)) {
            case 0 -> ask(client, database, "{drop: '%s'}", name);
            case 1 -> ask(client, database, "{create: '%s'}", name);
            case 2 ->
                ask(
                        client,
                        "admin",
                        "{renameCollection: '%s', to: '%s.%s', dropTarget: %s}",
                        whole,
                        database,
                        other,
                        random.nextBoolean());
            case 3 -> ask(client, "admin", "{shardCollection: '%s', key: {k: 1}}", whole);
            case 4 -> ask(client, "admin", "{shardCollection: '%s', key: {k: 'hashed'}}", whole);
            case 5, 6 ->
                ask(
                        client,
                        database,
                        "{createIndexes: '%s', indexes: [{name: 'f%d', key: {k: 1, f%d: 1}}]}",
                        name,
                        field,
                        field);
            case 7 -> ask(client, database, "{dropIndexes: '%s', index: '*'}", name);
            case 8 -> ask(client, "admin", "{moveCollection: '%s', toShard: '%s'}", whole, shard);
            case 9 -> ask(client, "admin", "{untrackUnshardedCollection: '%s'}", whole);
            case 10 -> ask(client, "admin", "{movePrimary: '%s', to: '%s'}", database, shard);
            case 11 -> ask(client, "admin", "{refineCollectionShardKey: '%s', key: {k: 1, f0: 1}}", whole);
            case 12 -> ask(client, "admin", "{moveChunk: '%s', find: {k: 1, f0: 1}, to: '%s'}", whole, shard);
            case 13 -> ask(client, "admin", "{unshardCollection: '%s', toShard: '%s'}", whole, shard);
            case 14 -> ask(client, "admin", "{reshardCollection: '%s', key: {k: %s}}", whole, key());
            default -> ask(client, database, "{insert: '%s', documents: [{k: %d}]}", name, random.nextInt(100));
        }
    }

    private String key() {
        return random.nextBoolean() ? "1" : "'hashed'";
    }

    private void changeKept(Client client) {
        int field = random.nextInt(2);
        int key = random.nextInt(100);
        switch (random.nextInt(7)) {
            case 6 -> ask(client, "admin", "{reshardCollection: '%s.kept', key: {k: %s}}", database, key());
            case 0, 1 ->
                ask(client, database, "{createIndexes: 'kept', indexes: [{name: 'f%d', key: {f%d: 1}}]}", field, field);
            case 2 -> ask(client, database, "{dropIndexes: 'kept', index: 'f%d'}", field);
            case 3 ->
                ask(
                        client,
                        database,
                        "{collMod: 'kept', index: {name: 'f%d', hidden: %s}}",
                        field,
                        random.nextBoolean());
            case 4 -> ask(client, "admin", "{split: '%s.kept', middle: {k: %d}}", database, key);
            default ->
                ask(
                        client,
                        "admin",
                        "{moveChunk: '%s.kept', find: {k: %d}, to: 'shard%d'}",
                        database,
                        key,
                        random.nextInt(2));
        }
    }

    private void insert(Client client) {
        int id = random.nextInt(Integer.MAX_VALUE);
        sent.add(id);
        BsonDocument reply = client.write(
                database, json("{insert: 'kept', documents: [{_id: %d, k: %d}]}", id, random.nextInt(100)));
        assertThat(reply).doesNotContainKey("writeErrors");
        acknowledged.add(id);
    }

    private void check(Client client) {
        assertThat(client.all(database, json("{checkMetadataConsistency: 1}"))).isEmpty();
        for (String name : NAMES) {
            BsonDocument unused = client.write(database, json("{insert: '%s', documents: [{k: 1, last: 1}]}", name));
            assertThat(client.all(database, json("{find: '%s', filter: {last: 1}}", name)))
                    .as("what is written to %s is there", name)
                    .hasSize(1);
        }
        Set<Integer> found = new TreeSet<>();
        for (BsonDocument each : client.all(database, json("{find: 'kept', batchSize: 1000}"))) {
            found.add(each.getInt32("_id").getValue());
        }
        assertThat(found).containsAll(acknowledged);
        assertThat(sent).containsAll(found);
        BsonDocument unused = client.untilKnown(database, new BsonDocument("dropDatabase", new BsonInt32(1)));
    }
}
