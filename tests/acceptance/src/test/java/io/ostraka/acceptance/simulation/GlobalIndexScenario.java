package io.ostraka.acceptance.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.support.Layouts;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import java.util.List;
import java.util.Random;
import java.util.function.Supplier;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;

/**
 * Clients race for a few unique values while the index is built, chunks move, the collection is resharded and primaries fail.
 * Afterwards no value is held twice, each held one is found, and each other one is free.
 */
final class GlobalIndexScenario {
    private static final int VALUES = 12;
    private static final int STEPS = 12;

    private final World world;
    private final Random random;
    private final String name;
    private int ids;
    /** Until the build ends, writers take only unused values, so that it must succeed. */
    private boolean built;

    GlobalIndexScenario(World world, long seed, int number) {
        this.world = world;
        random = new Random(seed);
        name = "unique" + number;
    }

    void run() {
        Client client = world.client();
        var _ = client.untilKnown(
                "admin",
                command("{shardCollection: 'd.#', key: {k: 'hashed'}, layout: '" + Layouts.draw(random) + "'}"));
        for (int value = 0; value < VALUES; value++) {
            assertThat(insert(client, value)).doesNotContainKey("writeErrors");
        }
        world.failures().begin();
        World.together(List.of(this::write, this::write, () -> world.failures().work(random), () -> {
            var _ = world.client()
                    .untilKnown(
                            "d",
                            command(
                                    "{createIndexes: '#', indexes: [{key: {u: 1}, name: 'u', unique: true, global: true}]}"));
        }));
        built = true;
        World.together(List.of(
                this::write, this::write, this::write, () -> world.failures().work(random), this::changePlacement));
        world.failures().stop();
        world.settle();
        List<Integer> held = client.all("d", command("{find: '#'}")).stream()
                .map(document -> document.getInt32("u").getValue())
                .toList();
        assertThat(held).doesNotHaveDuplicates();
        assertThat(client.untilKnown("d", command("{validate: '#'}"))
                        .getDocument("globalIndexes")
                        .getDocument("u"))
                .containsEntry("valid", BsonBoolean.TRUE);
        for (int value = 0; value < VALUES; value++) {
            assertThat(client.all("d", command("{find: '#', filter: {u: " + value + "}}")))
                    .hasSize(held.contains(value) ? 1 : 0);
            assertThat(insert(client, value).containsKey("writeErrors")).isEqualTo(held.contains(value));
        }
    }

    private void changePlacement() {
        Client client = world.client();
        String entries = client.all("config", command("{find: 'collections', filter: {_id: 'd.#'}}"))
                .getFirst()
                .getArray("globalIndexes")
                .getFirst()
                .asDocument()
                .getString("entries")
                .getValue();
        for (int i = 0; i < 3; i++) {
            String to = ", to: 'shard" + random.nextInt(3) + "'}";
            String change = List.of(
                            "{moveChunk: '" + entries + "', find: {_id: 0}" + to,
                            "{moveChunk: 'd.#', find: {k: 1, _id: 1}" + to,
                            "{reshardCollection: 'd.#', key: {_id: 'hashed'}, numInitialChunks: 3}")
                    .get(random.nextInt(3));
            attempt(() -> client.once("admin", command(change)));
        }
    }

    private void write() {
        Client client = world.client();
        for (int i = 0; i < STEPS; i++) {
            world.pause(random);
            int from = random.nextInt(VALUES);
            int to = built ? random.nextInt(VALUES) : VALUES + ++ids;
            attempt(() -> switch (random.nextInt(6)) {
                case 0 -> insert(client, to);
                case 1 -> client.write("d", update(from, "u: " + to));
                case 2 -> client.write("d", update(from, "k: " + random.nextInt(100)));
                case 3 -> client.write("d", command("{delete: '#', deletes: [{q: {u: " + from + "}, limit: 1}]}"));
                case 4 ->
                    client.once(
                            "d",
                            command("{delete: '#', deletes: [{q: {u: {$in: [" + from + ", " + to + "]}}, limit: 0}]}"));
                default -> swap(client, from, to);
            });
        }
    }

    private Object swap(Client client, int one, int other) {
        SimulatedTransaction transaction = client.begin(client);
        int spare = - ++ids;
        return transaction.run(
                _ -> List.of(update(one, "u: " + spare), update(other, "u: " + one), update(spare, "u: " + other))
                        .forEach(statement -> transaction.statement(statement.toJson())));
    }

    private BsonDocument insert(Client client, int value) {
        return client.write(
                "d",
                command("{insert: '#', documents: [{_id: " + ++ids + ", k: " + random.nextInt(100) + ", u: " + value
                        + "}]}"));
    }

    private BsonDocument update(int value, String set) {
        return command("{update: '#', updates: [{q: {u: " + value + "}, u: {$set: {" + set + "}}}]}");
    }

    private static void attempt(Supplier<?> operation) {
        try {
            var _ = operation.get();
        } catch (CommandException e) {
            assertThat(e.code()).as(e.getMessage()).isNotEqualTo(ErrorCode.INTERNAL_ERROR);
        }
    }

    private BsonDocument command(String json) {
        return BsonDocument.parse(json.replace("#", name));
    }
}
