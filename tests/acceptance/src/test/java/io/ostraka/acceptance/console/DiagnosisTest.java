package io.ostraka.acceptance.console;

import static io.ostraka.acceptance.console.ConsoleCluster.documents;
import static io.ostraka.acceptance.console.ConsoleCluster.list;
import static io.ostraka.acceptance.support.Awaiting.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import io.ostraka.acceptance.support.Clients;
import io.ostraka.server.embedded.ClusterSettings;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Causes each problem, and runs the suggested command in mongosh. */
@Tag("long")
class DiagnosisTest {
    private static ConsoleCluster start(int members) throws IOException {
        return start(members, false);
    }

    private static ConsoleCluster start(int members, boolean accessControl) throws IOException {
        Clients.assumePresent();
        ConsoleCluster console = ConsoleCluster.withUsers(
                ClusterSettings.DEFAULT.withShards(2).withMembers(members).withChunkMegabytes(1), accessControl);
        console.admin.run("{balancerStop: 1}");
        return console;
    }

    /** Runs the command while another user reads and writes the collection. */
    private static void fix(ConsoleCluster console, Document problem) {
        try (MongoClient client = console.connectAs("innocent")) {
            var collection = client.getDatabase("d")
                    .getCollection(problem.get("ns", "d.c").substring("d.".length()));
            try (Bystander user = new Bystander(
                    () -> collection.updateMany(new Document("k", 5), Document.parse("{$inc: {visits: 1}}")))) {
                Clients.Ran ran = Clients.mongoshFile(console.cluster.connectionString(), problem.getString("command"));
                assertThat(ran.exitCode()).as(ran.output()).isZero();
                user.awaitProgress();
            }
        }
    }

    @Test
    void aZoneOfOneShardAndABackfillAreNoHotSpots() throws IOException {
        try (ConsoleCluster console = start(1)) {
            var rising = console.shard("rising", "k");
            var zoned = console.shard("zoned", "k");
            var backfilled = console.shard("backfilled", "k");
            console.admin.run("{addShardToZone: 'shard0', zone: 'EU'}");
            console.admin.run("{updateZoneKeyRange: 'd.zoned', min: {k: 0}, max: {k: 100}, zone: 'EU'}");
            console.admin.run("{split: 'd.backfilled', middle: {k: 1000000000}}");
            AtomicLong next = new AtomicLong(100);

            console.awaitProblem("monotonicKey", "d.rising", () -> {
                zoned.insertMany(documents(20, i -> (long) i));
                backfilled.insertMany(documents(20, _ -> next.incrementAndGet()));
                rising.insertMany(documents(20, _ -> next.incrementAndGet()));
            });

            assertThat(console.overview("problems"))
                    .extracting(problem -> problem.get("ns"))
                    .doesNotContain("d.zoned", "d.backfilled");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void hotSpotsAreToldApart(boolean accessControl) throws IOException {
        try (ConsoleCluster console = start(1, accessControl)) {
            var rising = console.shard("rising", "k");
            var value = console.shard("value", "k");
            var range = console.shard("range", "k");
            var even = console.shard("even", "k");
            console.admin.run("{configureCollectionBalancing: 'd.range', balanceByLoad: false}");
            AtomicLong next = new AtomicLong(100);
            Runnable workload = () -> {
                rising.insertMany(documents(20, _ -> next.incrementAndGet()));
                value.insertMany(documents(20, _ -> 5));
                range.insertMany(documents(20, i -> (long) i));
                even.insertMany(documents(20, i -> 90 + i));
            };
            List<Document> problems = List.of(
                    console.awaitProblem("monotonicKey", "d.rising", workload),
                    console.awaitProblem("hotValue", "d.value", workload),
                    console.awaitProblem("hotRange", "d.range", workload));
            assertThat(console.overview("problems")).noneMatch(problem -> "d.even".equals(problem.get("ns")));
            console.admin.run("{startShardDraining: 'shard1'}");
            workload.run();
            assertThat(console.overview("problems"))
                    .as("the only shard that stays is not hot")
                    .noneMatch(problem -> "hotRange".equals(problem.get("code")));
            console.admin.run("{stopShardDraining: 'shard1'}");
            for (Document problem : problems.subList(0, 2)) {
                String namespace = problem.getString("ns");
                fix(console, problem);
                assertThat(problem.getString("detail"))
                        .contains("ranks "
                                + console.admin
                                        .row(namespace)
                                        .get("key", Document.class)
                                        .toJson() + " first");
            }
            fix(console, problems.getLast());
            assertThat(console.admin.run("{balancerCollectionStatus: 'd.range'}"))
                    .containsEntry("balanceByLoad", true);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void drainReportsWhatItWaitsFor(boolean accessControl) throws IOException {
        try (ConsoleCluster console = start(1, accessControl)) {
            console.shard("c", "k").insertMany(documents(200, i -> i));
            console.admin.run("{removeShard: 'shard1'}");
            assertThat(console.overview("movements").getFirst())
                    .containsEntry("done", 0L)
                    .containsEntry("total", 1L)
                    .extractingByKey("waitingFor")
                    .asString()
                    .contains("disabled");
            fix(console, console.awaitProblem("balancerOff", "", () -> {}));
            await(() -> console.overview("movements").getFirst().containsKey("command"));
            assertThat(console.overview("movements").getFirst())
                    .containsEntry("done", 1L)
                    .containsEntry("total", 1L);
            fix(console, console.overview("movements").getFirst());
            assertThat(console.overview("movements")).isEmpty();
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "migration|{moveChunk: 'd.c', find: {k: 1}, to: 'shard1'}",
                "resharding|{reshardCollection: 'd.c', key: {n: 'hashed'}}"
            })
    void movementWaitsForAnOpenTransaction(String kind, String command) throws IOException {
        try (ConsoleCluster console = start(1);
                var session = console.client.startSession()) {
            var collection = console.shard("c", "k");
            collection.insertMany(documents(200, i -> i));
            session.startTransaction();
            collection.insertOne(session, new Document("k", 1));
            var moving = CompletableFuture.runAsync(() -> console.admin.run(command), Thread::startVirtualThread);
            await(() -> console.overview("movements").stream()
                    .anyMatch(movement -> kind.equals(movement.get("kind"))
                            && movement.getLong("done") > 0
                            && movement.getString("waitingFor").contains("writes")));
            session.abortTransaction();
            moving.join();
        }
    }

    @Test
    void overviewSurvivesLostMembersAndConfigServers() throws IOException {
        try (ConsoleCluster console = start(3)) {
            String primary = console.cluster.faults().primary("shard1");
            console.cluster.faults().stop(primary);
            assertThat(console.awaitProblem("memberDown", "", () -> {}).getString("title"))
                    .contains("shard1");
            assertThat(console.http.get("metrics").body()).containsPattern("unreachable_members.*shard1.* 1.0");
            console.cluster.faults().stop("config");
            assertThat(console.awaitProblem("noPrimary", "", () -> {})).containsEntry("title", "config has no primary");
            assertThat(console.overview("shards")).hasSize(2);
            assertThat(console.http.get("health/ready").statusCode()).isEqualTo(200);
            assertThat(console.http.get("health/live").statusCode()).isEqualTo(200);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theJumboRemedyClearsTheProblem(boolean accessControl) throws IOException {
        try (ConsoleCluster console = start(1, accessControl)) {
            console.addZoneAndJumbo(console.shard("c", "k"), "EU", 500);
            fix(console, console.awaitProblem("jumboChunks", "d.c", () -> {}));
            await(() -> console.overview("problems").stream()
                    .noneMatch(problem -> problem.get("code").equals("jumboChunks")));
            assertThat(list(console.admin.run("{chunkMap: 'd.c'}"), "zones").getFirst())
                    .containsEntry("zone", "EU")
                    .containsEntry("chunks", 1);
        }
    }

    @Test
    void aFewWritesPerSecondShowAHotShard() throws IOException {
        try (ConsoleCluster console = start(1)) {
            var collection = console.shard("slow", "k");
            AtomicLong last = new AtomicLong();
            Document problem = console.awaitProblem("monotonicKey", "d.slow", () -> {
                long tick = System.currentTimeMillis() / 400;
                if (last.getAndSet(tick) != tick) {
                    collection.insertOne(new Document("k", tick));
                }
            });
            assertThat(problem.getString("title")).startsWith("shard1 takes 100%");
        }
    }
}
