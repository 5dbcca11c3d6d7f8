package io.ostraka.acceptance.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.acceptance.faults.LossyNetwork;
import io.ostraka.acceptance.support.TestSize;
import io.ostraka.core.placement.Ownership;
import io.ostraka.node.view.Snapshot;
import io.ostraka.sharding.catalog.ReshardPlan;
import io.ostraka.sharding.protocol.DdlRequests.RefreshPlacementRequest;
import io.ostraka.sharding.state.StateCollection;
import io.ostraka.sharding.state.StoredRows;
import io.ostraka.storage.StorageLimits;
import io.ostraka.storage.StorageResources;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.bson.BsonDocument;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Fails each role at each step of a reversible resharding, its revert and its finalization, under checked writes. The collection
 * moves from shards 0 and 1 to shards 1 and 2, so one shard only donates, one only receives and one does both.
 */
class ReshardingFailoverTest {
    private static final List<String> STEPS = List.of(
            "ReshardDonate",
            "ReshardReceive",
            "ReshardPage",
            "ReshardRows",
            "ReshardVerify",
            "ReshardBlock",
            "ReshardDrain",
            "ReshardDecide",
            RefreshPlacementRequest.NAME,
            "ReshardForget");
    private static final int CONFIG_SERVER = 3;
    private static final int ROUTER = 4;
    private static final String RESHARD =
            "{reshardCollection: '@', key: {_id: 'hashed'}, numInitialChunks: 2, shardDistribution: [{shard: 'shard1'}, {shard: 'shard2'}], reversible: true, reversibleForSeconds: 600}";
    private static final String REVERT = "{revertReshardCollection: '@'}";
    private static final String FINALIZE = "{finalizeReshardCollection: '@'}";

    private record Fault(String command, String step, int role) {}

    private final long seed = TestSize.seed(1);
    private final Random random = new Random(seed);
    private final Scheduler scheduler = new Scheduler(seed);
    private final LossyNetwork network = new LossyNetwork(scheduler, seed, 0, 0);
    private World world;
    private Client client;
    private int collections;

    @Test
    @Tag("scaled")
    void everyWriteSurvivesBothSwitches() {
        List<Fault> faults = new ArrayList<>();
        for (int role = 0; role <= ROUTER; role++) {
            for (String step : STEPS) {
                faults.add(new Fault(RESHARD, step, role));
                if (!step.equals("ReshardDonate") && !step.equals("ReshardPage")) {
                    faults.add(new Fault(REVERT, step, role));
                }
            }
            faults.add(new Fault(FINALIZE, "ReshardForget", role));
        }
        Collections.shuffle(faults, random);
        simulate(() -> faults.stream()
                .limit(TestSize.of(5, 30, faults.size()))
                .forEach(fault -> assertThatCode(() -> survive(fault))
                        .as("%s, seed %d", fault, seed)
                        .doesNotThrowAnyException()));
    }

    @Test
    void aRetainedLayoutReleasesTheOplogAndExpiresWhileAShardIsDown() {
        simulate(() -> {
            Documents documents = create();
            run(RESHARD.replace("600", "40"));
            documents.write(1);
            long written = world.shard(2).snapshots().time();
            scheduler.pause(Duration.ofSeconds(30).toNanos());
            assertThat(donorStates().getFirst().getInt64("t0").getValue()).isGreaterThanOrEqualTo(written);
            World.together(List.of(() -> world.stepDown(0, Duration.ofSeconds(30)), () -> {
                scheduler.pause(Duration.ofSeconds(20).toNanos());
                assertThat(donorStates()).isEmpty();
            }));
            assertNothingIsLeft();
            assertThatThrownBy(() -> run(REVERT)).hasMessageContaining("has expired");
            documents.check(client);
        });
    }

    @Test
    void finalizationEndsARevertThatWaitsForAShard() {
        simulate(() -> {
            Documents documents = create();
            run(RESHARD);
            documents.write(1);
            World.together(List.of(
                    () -> world.stepDown(0, Duration.ofSeconds(30)),
                    () -> {
                        scheduler.pause(Duration.ofSeconds(1).toNanos());
                        assertThatThrownBy(() -> run(REVERT)).hasMessageContaining("was finalized");
                    },
                    () -> {
                        scheduler.pause(Duration.ofSeconds(3).toNanos());
                        run(FINALIZE);
                    },
                    () -> {
                        scheduler.pause(Duration.ofSeconds(28).toNanos());
                        assertThat(donorStates()).isEmpty();
                    }));
            assertNothingIsLeft();
            documents.check(client);
        });
    }

    @Test
    void aLayoutExpiresWhileAShardHasNotLearnedOfTheCommit() {
        simulate(() -> {
            Documents documents = create();
            CompletableFuture<Boolean> committed = whenSent(RefreshPlacementRequest.NAME);
            World.together(List.of(
                    () -> run(RESHARD.replace("600", "5")),
                    () -> {
                        committed.join();
                        world.stepDown(0, Duration.ofSeconds(50));
                    },
                    () -> {
                        committed.join();
                        scheduler.pause(Duration.ofSeconds(2).toNanos());
                        assertThat(donorStates()).hasSize(1);
                        scheduler.pause(Duration.ofSeconds(40).toNanos());
                        assertThat(donorStates()).isEmpty();
                    }));
            assertNothingIsLeft();
            documents.check(client);
        });
    }

    private List<BsonDocument> donorStates() {
        try (Snapshot snapshot = world.shard(2).snapshot()) {
            return StoredRows.all(snapshot, StateCollection.RESHARD_DONORS.namespace());
        }
    }

    private Documents create() {
        Documents documents = new Documents(world, random, "c" + ++collections);
        run("{shardCollection: '@', key: {k: 1, _id: 1}}");
        documents.insertFirst(client);
        run("{split: '@', find: {k: 0, _id: 0}}");
        run("{moveChunk: '@', find: {k: -1, _id: 0}, to: 'shard1'}");
        return documents;
    }

    private void survive(Fault fault) {
        Documents documents = create();
        List<Runnable> retries = documents.incrementEarly();
        boolean reverts = !fault.command().equals(FINALIZE);
        World.together(List.of(() -> documents.write(1), () -> runWith(RESHARD, fault)));
        World.together(List.of(() -> documents.write(2), documents::writeAll, () -> {
            world.pause(random);
            runWith(reverts ? REVERT : FINALIZE, fault);
        }));
        assertNothingIsLeft();
        retries.forEach(Runnable::run);
        documents.check(client);
        assertThat(client.all(
                                "config",
                                BsonDocument.parse("{find: 'collections', filter: {_id: 'd.c" + collections + "'}}"))
                        .getFirst()
                        .getDocument("key")
                        .getFirstKey())
                .isEqualTo(reverts ? "k" : "_id");
    }

    private void runWith(String command, Fault fault) {
        if (!command.equals(fault.command())) {
            run(command);
            return;
        }
        CompletableFuture<Boolean> reached = whenSent(fault.step());
        World.together(List.of(
                () -> {
                    try {
                        run(command);
                    } finally {
                        reached.complete(false);
                    }
                },
                () -> {
                    assertThat(reached.join()).as("the step was reached").isTrue();
                    scheduler.pause(random.nextInt(2_000_000));
                    Duration election = Duration.ofMillis(random.nextBoolean() ? 10 : 1_500);
                    switch (fault.role()) {
                        case ROUTER -> world.restartRouter(world.routers().indexOf(client.address()));
                        case CONFIG_SERVER -> world.stepDownConfigServer(election);
                        default -> world.stepDown(fault.role(), election);
                    }
                }));
    }

    private CompletableFuture<Boolean> whenSent(String command) {
        CompletableFuture<Boolean> sent = new CompletableFuture<>();
        network.observe(frame -> {
            if (new String(frame, StandardCharsets.ISO_8859_1).contains(command)) {
                sent.complete(true);
            }
        });
        return sent;
    }

    private void assertNothingIsLeft() {
        world.settle();
        for (int shard = 0; shard < 3; shard++) {
            assertThat(world.shard(shard).snapshots().catalog().all())
                    .noneMatch(entry -> ReshardPlan.isCopy(entry.namespace())
                            || entry.ownership().flatMap(Ownership::retainedKey).isPresent());
        }
    }

    private void run(String command) {
        var _ = client.untilKnown("admin", BsonDocument.parse(command.replace("@", "d.c" + collections)));
    }

    private void simulate(Runnable scenario) {
        System.out.println("Seed " + seed);
        try (StorageResources resources = StorageResources.open(StorageLimits.DEFAULT);
                WorldFolder folder = new WorldFolder()) {
            scheduler.run(() -> {
                try (World started = new World(scheduler, random, network, folder.path(), resources, Mutant.NONE, 3)) {
                    world = started;
                    client = world.client();
                    run("{balancerStop: 1}");
                    run("{enableSharding: 'd', primaryShard: 'shard0'}");
                    scenario.run();
                }
            });
        }
    }
}
