package io.ostraka.acceptance.simulation;

import static io.ostraka.acceptance.simulation.CopyWorld.json;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.bson.BsonArray;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/**
 * One day of a cluster whose live data stays the same: a few minutes of work, and then a jump of the clock. The first router and
 * the first two shards are never replaced and never step down, so that nothing clears what they accumulate.
 */
@NullMarked
final class AgingDay {
    static final int SHARDS = 3;

    private static final int EVENTS = 900;
    private static final String EVENT_TEXT = "0".repeat(4_000);
    private static final int JOBS = 400;
    private static final int TENANTS = 4;

    private final World world;
    private final Client client;
    private final Client other;
    private final int day;

    /** Each day's clients have new sessions, and end none. */
    AgingDay(World world, int day) {
        this.world = world;
        this.day = day;
        client = world.clientOfRouter(0);
        other = world.clientOfRouter(1);
    }

    static void prepare(World world) {
        for (int shard = 0; shard < SHARDS; shard++) {
            world.clientOfShard(shard).admin("{setParameter: 1, orphanCleanupDelaySecs: -1}");
        }
        AgingDay start = new AgingDay(world, 0);
        start.run(
                "config",
                "{update: 'settings', updates: [{q: {_id: 'chunksize'}, u: {$set: {value: 1}}, upsert: true}]}");
        start.client.admin("{enableSharding: 'd', primaryShard: 'shard0'}");
        start.client.admin("{shardCollection: 'd.events', key: {_id: 1}}");
        start.run("d", "{createIndexes: 'events', indexes: [{key: {at: 1}, name: 'ttl', expireAfterSeconds: 129600}]}");
        start.run("d", "{createIndexes: 'jobs', indexes: [{key: {due: 1}, name: 'due'}]}");
        start.write("d", "{insert: 'jobs', documents: [{_id: -1, due: -1, stuck: true}]}");
        start.write("d", "{insert: 'articles', documents: [{_id: 1, text: 'first'}, {_id: 2, text: 'second'}]}");
        start.run("d", "{createSearchIndexes: 'articles', indexes: [{definition: {mappings: {dynamic: true}}}]}");
        start.client.admin("{shardCollection: 'd.accounts', key: {_id: 1}}");
        start.client.admin("{moveRange: 'd.accounts', min: {_id: 1}, max: {_id: {$maxKey: 1}}, toShard: 'shard1'}");
        start.write("d", "{insert: 'accounts', documents: [{_id: 0, n: 0}, {_id: 1, n: 0}, {_id: 2, n: 0}]}");
        start.client.admin("{shardCollection: 'd.profiles', key: {a: 1}}");
        for (int i = 0; i < 20; i++) {
            start.write(
                    "d",
                    json("{insert: 'profiles', documents: [{_id: %d, a: %d, b: %d, seen: {$date: 0}}]}", i, i, -i));
        }
    }

    /** Runs the day, and reports the end of each of its steps by name. */
    void run(boolean withConfigElection, Consumer<String> finished) {
        SequencedMap<String, Runnable> steps = new LinkedHashMap<>();
        steps.put("cursors", this::abandonCursors);
        steps.put("events", this::logEvents);
        steps.put("jobs", this::runJobs);
        steps.put("transactions", this::transfer);
        steps.put("administration", this::administer);
        steps.put(
                "tenants",
                () -> IntStream.range(0, TENANTS).forEach(tenant -> createAndDrop(json("tenant%05d_%d", day, tenant))));
        steps.put("migrations", this::moveData);
        steps.put("search", this::editArticles);
        steps.put("failovers", () -> failOver(withConfigElection));
        steps.put("night", this::skipNight);
        steps.forEach((name, step) -> {
            step.run();
            finished.accept(name);
        });
    }

    /** These commands make each router connect to the other. */
    private void administer() {
        for (Client router : List.of(client, other)) {
            router.admin("{setUserWriteBlockMode: 1, global: false}");
            router.admin("{clusterOverview: 1}");
        }
    }

    private void moveData() {
        client.admin(json(
                "{moveRange: 'd.accounts', min: {_id: 2}, max: {_id: {$maxKey: 1}}, toShard: 'shard%d'}", day % 2 * 2));
        client.admin(
                json("{reshardCollection: 'd.profiles', key: {%s: 1}, numInitialChunks: 3}", day % 2 == 0 ? "a" : "b"));
    }

    private void failOver(boolean withConfigElection) {
        world.stepDown(SHARDS - 1, Duration.ofSeconds(1));
        if (withConfigElection) {
            world.stepDownConfigServer(Duration.ofSeconds(1));
        }
        world.replaceRouter(1);
        pause(Duration.ofSeconds(20));
    }

    private void skipNight() {
        // Caches evict what was unused between two of their sweeps, so the jump has two parts.
        world.clock().jump(Duration.ofHours(12));
        pause(Duration.ofSeconds(5));
        world.clock()
                .jump(Duration.ofDays(1)
                        .minusNanos(world.clock().nanos() % Duration.ofDays(1).toNanos()));
        pause(Duration.ofSeconds(90));
    }

    private void abandonCursors() {
        for (Client router : List.of(client, other)) {
            for (String command : List.of(
                    "{find: 'profiles', batchSize: 1}",
                    "{aggregate: 'accounts', pipeline: [{$changeStream: {}}], cursor: {}}",
                    "{aggregate: 1, pipeline: [{$changeStream: {}}, {$match: {operationType: 'drop'}}], cursor: {}}")) {
                var _ = router.untilKnown("d", router.inSession(BsonDocument.parse(command)));
            }
        }
        SimulatedTransaction abandoned = world.clientOfRouter(0).begin(other);
        for (String statement : List.of(
                "{find: 'articles', batchSize: 1}",
                "{insert: 'neverCommitted', documents: [{}]}",
                "{find: 'neverCommitted'}")) {
            var _ = abandoned.statement(statement);
        }
    }

    private void logEvents() {
        for (int first = 0; first < EVENTS; first += 30) {
            BsonArray events = new BsonArray();
            for (int i = first; i < first + 30; i++) {
                events.add(new BsonDocument("_id", new BsonInt32(day * EVENTS + i))
                        .append("at", new BsonDateTime(world.clock().wallMillis()))
                        .append("text", new BsonString(EVENT_TEXT)));
            }
            assertThat(client.write(
                            "d", new BsonDocument("insert", new BsonString("events")).append("documents", events)))
                    .doesNotContainKey("writeErrors");
            pause(Duration.ofSeconds(1));
        }
        assertThat(run("d", "{count: 'events'}").getNumber("n").intValue())
                .as("live events on day %d", day)
                .isEqualTo(Math.min(day, 2) * EVENTS);
    }

    private void runJobs() {
        for (int job = day * JOBS; job < (day + 1) * JOBS; job++) {
            write("d", json("{insert: 'jobs', documents: [{_id: %d, due: %d}]}", job, job));
            BsonDocument taken = client.write(
                    "d",
                    BsonDocument.parse("{findAndModify: 'jobs', query: {stuck: null}, sort: {due: 1}, remove: true}"));
            assertThat(taken.getDocument("value").getInt32("_id").getValue()).isEqualTo(job);
        }
    }

    private void transfer() {
        String transfer =
                "{update: 'accounts', updates: [{q: {_id: 0}, u: {$inc: {n: -1}}}, {q: {_id: 1}, u: {$inc: {n: 1}}}]}";
        for (int i = 0; i < 5; i++) {
            assertThat(client.begin(other).run(transaction -> transaction.statement(transfer)))
                    .isTrue();
        }
        // A retryable write without the shard key.
        write("d", "{update: 'profiles', updates: [{q: {n: {$exists: false}}, u: {$currentDate: {seen: true}}}]}");
    }

    /** The router that stays is not the one that drops the database. */
    private void createAndDrop(String database) {
        client.admin(json("{shardCollection: '%s.orders', key: {k: 'hashed'}}", database));
        write(database, "{insert: 'orders', documents: [{k: 1}, {k: 2}, {k: 3}]}");
        run(database, "{create: 'notes', validator: {n: {$gt: 0}}}");
        run(database, "{createIndexes: 'notes', indexes: [{key: {n: 1}, name: 'n'}, {key: {n: 1, m: 1}, name: 'nm'}]}");
        write(database, "{insert: 'notes', documents: [{n: 1}]}");
        run(database, "{find: 'notes', filter: {n: 1}}");
        run(database, "{planCacheSetFilter: 'notes', query: {n: 1}, indexes: ['n']}");
        run(database, "{create: 'readings', timeseries: {timeField: 't'}}");
        run(database, "{insert: 'readings', documents: [{t: {$date: 0}}]}");
        run(database, "{aggregate: 'orders', pipeline: [{$out: 'report'}], cursor: {}}");
        run(database, "{find: 'missing'}");
        var _ = other.untilKnown(database, BsonDocument.parse("{dropDatabase: 1}"));
    }

    private void editArticles() {
        for (int edit = 0; edit < 4; edit++) {
            write(
                    "d",
                    json("{update: 'articles', updates: [{q: {_id: 1}, u: {$set: {text: 'edit%05d%d'}}}]}", day, edit));
            pause(Duration.ofSeconds(16));
        }
        String search = json(
                "{aggregate: 'articles', pipeline: [{$search: {text: {path: 'text', query: 'edit%05d3'}}}], cursor: {}}",
                day);
        assertThat(run("d", search).getDocument("cursor").getArray("firstBatch"))
                .hasSize(1);
    }

    private BsonDocument run(String database, String command) {
        return client.untilKnown(database, BsonDocument.parse(command));
    }

    private void write(String database, String command) {
        assertThat(client.write(database, BsonDocument.parse(command))).doesNotContainKey("writeErrors");
    }

    private void pause(Duration time) {
        world.clock().pause(time.toNanos());
    }
}
