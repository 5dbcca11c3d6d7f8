package io.ostraka.acceptance.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.errorprone.annotations.FormatMethod;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/**
 * Clients race for a few {@code _id}s while the ID index is built, documents and chunks move, and primaries fail. Afterwards no
 * {@code _id} is held twice, and each other one is free.
 */
@NullMarked
final class UniqueIdsScenario {
    private static final int IDS = 16;
    private static final int STEPS = 15;
    private static final int BATCH = 6;

    private final World world;
    private final Random random;
    private final String name;
    /** Until the build ends, writers insert only unused values, so that it must succeed. */
    private boolean built;

    private int unused = IDS;
    private int countsSent;
    private int countsAcknowledged;

    UniqueIdsScenario(World world, long seed, int number) {
        this.world = world;
        random = new Random(seed);
        name = "ids" + number;
    }

    void run() {
        Client client = world.client();
        String sharding = "{shardCollection: 'd.#', key: {k: 'hashed'}, uniqueIds: %b}";
        var _ = client.untilKnown("admin", command(sharding, false));
        for (int id = 0; id < IDS; id += 2) {
            assertThat(insert(client, id)).doesNotContainKey("writeErrors");
        }
        String counters = batch(i -> "{_id: " + counterId(i) + ", k: " + i + ", n: 0}");
        assertThat(client.write("d", command("{insert: '#', documents: %s}", counters)))
                .doesNotContainKey("writeErrors");
        world.failures().begin();
        World.together(List.of(this::write, this::write, () -> world.failures().work(random), () -> {
            var _ = world.client().untilKnown("admin", command(sharding, true));
        }));
        built = true;
        World.together(List.of(
                this::write, this::write, this::write, () -> world.failures().work(random), this::changePlacement));
        world.failures().stop();
        world.settle();

        List<Integer> held = client.all("d", command("{find: '#'}")).stream()
                .map(document -> document.getInt32("_id").getValue())
                .toList();
        assertThat(held).doesNotHaveDuplicates();
        assertThat(client.all("d", command("{find: '#', filter: {_id: {$lt: 0}}}")))
                .hasSize(BATCH)
                .allSatisfy(counter ->
                        assertThat(counter.getInt32("n").getValue()).isBetween(countsAcknowledged, countsSent));
        assertThat(client.untilKnown("d", command("{validate: '#'}"))).containsEntry("valid", BsonBoolean.TRUE);
        for (int id = 0; id < IDS; id++) {
            assertThat(insert(client, id).containsKey("writeErrors")).isEqualTo(held.contains(id));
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
            BsonDocument change = switch (random.nextInt(3)) {
                case 0 -> command("{moveChunk: '%s', find: {_id: 0}, to: 'shard%d'}", entries, random.nextInt(3));
                case 1 -> command("{moveChunk: 'd.#', find: {k: 1, _id: 1}, to: 'shard%d'}", random.nextInt(3));
                default -> command("{reshardCollection: 'd.#', key: {k: 'hashed', _id: 1}, numInitialChunks: 3}");
            };
            attempt(() -> client.once("admin", change));
        }
    }

    private void write() {
        Client client = world.client();
        for (int i = 0; i < STEPS; i++) {
            world.pause(random);
            int id = random.nextInt(IDS);
            attempt(() -> switch (random.nextInt(10)) {
                case 7 -> upsertBatch(client);
                case 8 ->
                    client.write(
                            "d",
                            command(
                                    "{delete: '#', ordered: false, deletes: %s}",
                                    batch(_ -> "{q: {_id: " + random.nextInt(IDS) + "}, limit: 1}")));
                case 9 -> countBatch(client);
                case 0, 1 -> insert(client, nextId());
                case 2 -> client.once("d", command("{insert: '#', documents: [%s]}", document(nextId())));
                case 3 ->
                    client.write(
                            "d",
                            command(
                                    "{insert: '#', ordered: false, documents: [%s, %s]}",
                                    document(nextId()), document(nextId())));
                case 4 ->
                    client.write(
                            "d",
                            command(
                                    "{update: '#', updates: [{q: {_id: %d}, u: {$set: {k: %d}}}]}",
                                    id, random.nextInt(100)));
                case 5 -> client.write("d", command("{delete: '#', deletes: [{q: {_id: %d}, limit: 1}]}", id));
                default ->
                    client.once(
                            "d", command("{delete: '#', deletes: [{q: {_id: {$mod: [4, %d]}}, limit: 0}]}", id % 4));
            });
        }
    }

    private String batch(IntFunction<String> statement) {
        return IntStream.range(0, BATCH).mapToObj(statement).toList().toString();
    }

    private BsonDocument upsertBatch(Client client) {
        boolean byId = random.nextBoolean();
        String updates = batch(_ -> {
            int id = nextId();
            String document = document(id);
            return "{q: " + (byId ? "{_id: " + id + "}" : document) + ", u: " + document + ", upsert: true}";
        });
        return client.write("d", command("{update: '#', ordered: %b, updates: %s}", random.nextBoolean(), updates));
    }

    /** Increments each counter, which a retry must not do twice. */
    private BsonDocument countBatch(Client client) {
        String updates = batch(i -> "{q: {_id: " + counterId(i) + "}, u: {$inc: {n: 1}}}");
        countsSent++;
        BsonDocument reply = client.write("d", command("{update: '#', updates: %s}", updates));
        if (!reply.containsKey("writeErrors")) {
            assertThat(reply.getNumber("nModified").intValue()).isEqualTo(BATCH);
            countsAcknowledged++;
        }
        return reply;
    }

    /** No other statement matches these values. */
    private static int counterId(int number) {
        return -1 - 4 * number;
    }

    private int nextId() {
        return built ? random.nextInt(IDS) : unused++;
    }

    private String document(int id) {
        return String.format(Locale.ROOT, "{_id: %d, k: %d}", id, random.nextInt(100));
    }

    private BsonDocument insert(Client client, int id) {
        return client.write("d", command("{insert: '#', documents: [%s]}", document(id)));
    }

    private static void attempt(Supplier<?> operation) {
        try {
            var _ = operation.get();
        } catch (CommandException e) {
            assertThat(e.code()).as(e.getMessage()).isNotEqualTo(ErrorCode.INTERNAL_ERROR);
        }
    }

    @FormatMethod
    private BsonDocument command(String json, Object... arguments) {
        return BsonDocument.parse(String.format(Locale.ROOT, json, arguments).replace("#", name));
    }
}
