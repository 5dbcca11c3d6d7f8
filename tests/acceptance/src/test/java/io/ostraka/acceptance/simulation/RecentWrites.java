package io.ostraka.acceptance.simulation;

import static io.ostraka.acceptance.support.Templates.format;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Random;
import org.bson.BsonDocument;

/**
 * Checks that transactions and snapshot reads see every write that was acknowledged before they began, and that a plain read sees whole
 * transactions. Meanwhile the clocks are wrong, and commits stall.
 */
final class RecentWrites {
    private static final int COUNTERS = 3;
    private static final int ROUNDS = 3;
    private static final List<Duration> SKEWS = List.of(Duration.ZERO, Duration.ofMillis(50), Duration.ofSeconds(3));
    private static final Duration STALL = Duration.ofMillis(2_500);

    private final World world;
    private final Random random;
    private final String name;
    private final int[] acknowledged = new int[COUNTERS];

    /** Creates a counter on each of three shards. */
    RecentWrites(World world, long seed, String name) {
        this.world = world;
        this.name = name;
        random = new Random(seed);
        Client client = world.clientOfRouter(0);
        client.admin(format("{shardCollection: '%s.%s', key: {_id: 1}}", World.DATABASE, name));
        for (int id = 0; id < COUNTERS; id++) {
            client.admin(format(
                    "{moveRange: '%s.%s', min: {_id: %d}, max: {_id: %d}, toShard: 'shard%d'}",
                    World.DATABASE, name, id, id + 1, id));
            write(client, format("{insert: '%s', documents: [{_id: %d, n: 0, balance: 0}]}", name, id));
        }
    }

    void run() {
        world.skewClocks(random, SKEWS.get(random.nextInt(SKEWS.size())));
        world.failures().begin();
        World.together(List.of(this::writeAndRead, this::writeAndRead, this::transfer, this::sum, this::injectFaults));
        world.failures().stop();
        world.settle();
    }

    private void injectFaults() {
        world.pause(random);
        if (random.nextBoolean()) {
            world.stallCommits(random.nextInt(COUNTERS), STALL);
        }
        world.failures().work(random);
        // A new router has not yet learned that the clocks differ.
        world.restartRouter(random.nextInt(2));
    }

    private void writeAndRead() {
        int router = random.nextInt(2);
        Client writer = world.clientOfRouter(router);
        Client reader = world.clientOfRouter(1 - router);
        for (int round = 0; round < ROUNDS; round++) {
            int written = random.nextInt(COUNTERS);
            write(writer, format("{update: '%s', updates: [{q: {_id: %d}, u: {$inc: {n: 1}}}]}", name, written));
            acknowledged[written]++;
            int[] least = acknowledged.clone();
            int first = random.nextInt(COUNTERS);
            switch (random.nextInt(3)) {
                case 0 -> check(least, readSnapshot(reader));
                case 1 -> {
                    var _ = reader.begin(writer).run(transaction -> check(least, transaction.statement(find("{}"))));
                }
                default -> {
                    var _ = reader.begin(writer).run(transaction -> {
                        for (int i = 0; i < COUNTERS; i++) {
                            check(least, transaction.statement(find(format("{_id: %d}", (first + i) % COUNTERS))));
                        }
                    });
                }
            }
            world.pause(random);
        }
    }

    private BsonDocument readSnapshot(Client reader) {
        return reader.untilKnown(
                World.DATABASE,
                BsonDocument.parse(find("{}")).append("readConcern", BsonDocument.parse("{level: 'snapshot'}")));
    }

    private void transfer() {
        Client client = world.clientOfRouter(0);
        for (int round = 0; round < ROUNDS; round++) {
            int from = random.nextInt(COUNTERS);
            var _ = client.begin(client).run(transaction -> {
                var _ = transaction.statement(deposit(from, -1));
                var _ = transaction.statement(deposit((from + 1) % COUNTERS, 1));
            });
            world.pause(random);
        }
    }

    private void sum() {
        Client client = world.clientOfRouter(1);
        for (int round = 0; round < 2 * ROUNDS; round++) {
            world.pause(random);
            List<BsonDocument> counters = client.all(World.DATABASE, BsonDocument.parse(find("{}")));
            assertThat(counters.stream()
                            .mapToInt(each -> each.getInt32("balance").getValue())
                            .sum())
                    .as("%s: %s", TransactionScenario.ANOMALY, counters)
                    .isZero();
        }
    }

    private String deposit(int id, int amount) {
        return format("{update: '%s', updates: [{q: {_id: %d}, u: {$inc: {balance: %d}}}]}", name, id, amount);
    }

    private String find(String filter) {
        return format("{find: '%s', filter: %s}", name, filter);
    }

    private static void check(int[] least, BsonDocument reply) {
        assertThat(reply.getDocument("cursor").getArray("firstBatch"))
                .isNotEmpty()
                .allSatisfy(value -> {
                    BsonDocument counter = value.asDocument();
                    assertThat(counter.getInt32("n").getValue())
                            .as("a read missed an acknowledged write: %s", counter)
                            .isGreaterThanOrEqualTo(
                                    least[counter.getInt32("_id").getValue()]);
                });
    }

    private static void write(Client client, String command) {
        assertThat(client.write(World.DATABASE, BsonDocument.parse(command))).doesNotContainKey("writeErrors");
    }
}
