package io.ostraka.acceptance.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.faults.LossyNetwork;
import io.ostraka.acceptance.support.TestSize;
import io.ostraka.command.transaction.CommitRequests;
import io.ostraka.storage.StorageLimits;
import io.ostraka.storage.StorageResources;
import io.ostraka.wire.message.FrameDecoder;
import io.ostraka.wire.message.Incoming;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.bson.BsonDocument;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Counts the requests that change streams cause between servers, and checks which shards can delay them, in simulated time. */
class ChangeStreamRoutingTest {
    private static final int EVENTS = 20;
    private static final int TENANTS_PER_SHARD = 100;
    private static final String TENANT_OF_SHARD_1 = "{'fullDocument.k': 150}";
    private static final Duration WRITE_INTERVAL = Duration.ofMillis(100);
    private static final Duration SETTLING = Duration.ofSeconds(3);

    /** Handshakes and heartbeats, which do not depend on streams. */
    private static final Set<String> BACKGROUND =
            Set.of("_ostrakaHello", "_ostrakaProve", "_configsvrCheckCluster", "_configsvrRouterPing");

    /** The requests that the order of threads and the phase of long polls can add to a count. */
    private static final int TOLERANCE = 15;

    @Test
    @Tag("scaled")
    void anEventTakesAsManyRequestsOnManyShardsAsOnFour() throws IOException {
        List<Requests> unsharded = new ArrayList<>();
        List<Requests> tenant = new ArrayList<>();
        for (int shards : List.of(4, TestSize.of(12, 64))) {
            run(shards, cluster -> {
                unsharded.add(cluster.requestsForEvents("plain", "{}"));
                tenant.add(cluster.requestsForEvents("tenants", TENANT_OF_SHARD_1));
            });
        }
        assertNoMore(unsharded.getLast(), unsharded.getFirst());
        assertNoMore(tenant.getLast(), tenant.getFirst());
        assertThat(unsharded.getLast().total()).as("%s", unsharded).isBetween(2 * EVENTS, 8 * EVENTS);
        assertThat(tenant.getLast().total()).as("%s", tenant).isBetween(2 * EVENTS, 8 * EVENTS);
    }

    @Test
    @Tag("scaled")
    void streamsWithoutEventsCauseNoMoreRequestsThanOne() throws IOException {
        run(4, cluster -> {
            List<SimulatedStream> streams = new ArrayList<>();
            List<Requests> idle = new ArrayList<>();
            List<Requests> writing = new ArrayList<>();
            // A stream of all shards, then streams of other collections and of other tenants.
            streams.add(cluster.watch("tenants", "{'fullDocument.n': -1}"));
            for (int added : List.of(0, TestSize.of(30, 300))) {
                for (int i = 0; i < added; i++) {
                    streams.add(
                            switch (i % 3) {
                                case 0 -> cluster.watch("plain", "{}");
                                case 1 -> cluster.watch("tenants", "{'documentKey.k': " + (2 * i + 1) + "}");
                                default -> cluster.watch("tenants", "{'fullDocument.n': " + i + "}");
                            });
                }
                idle.add(cluster.count(() -> cluster.pause(Duration.ofSeconds(10))));
                writing.add(cluster.count(() -> IntStream.range(0, EVENTS).forEach(i -> {
                    cluster.insert("tenants", i % 4 * TENANTS_PER_SHARD);
                    cluster.insert("moved", 0);
                    cluster.pause(WRITE_INTERVAL);
                })));
            }
            assertNoMore(idle.getLast(), idle.getFirst());
            assertNoMore(writing.getLast(), writing.getFirst());

            List<String> tokens = streams.stream().map(SimulatedStream::token).toList();
            cluster.insert("moved", 0);
            cluster.pause(Duration.ofSeconds(15));
            for (int i = 0; i < streams.size(); i++) {
                assertThat(streams.get(i).ids()).isEmpty();
                assertThat(streams.get(i).token()).as("a quiet stream's token").isGreaterThan(tokens.get(i));
            }
            streams.forEach(SimulatedStream::stop);
            streams.forEach(SimulatedStream::close);
            cluster.pause(Duration.ofSeconds(10));
            assertThat(cluster.count(() -> cluster.pause(Duration.ofSeconds(10)))
                            .byCommand())
                    .as("the requests after the last stream has closed")
                    .doesNotContainKeys("getMore", "_ostrakaPollStreams");
        });
    }

    @Test
    void eventsArriveWhileUnrelatedShardsAreLockedOrDown() throws IOException {
        run(4, cluster -> {
            try (SimulatedStream plain = cluster.watch("plain", "{}");
                    SimulatedStream tenant = cluster.watch("tenants", TENANT_OF_SHARD_1)) {
                Client locked = cluster.world.clientOfShard(2);
                locked.once("admin", BsonDocument.parse("{fsync: 1, lock: true}"));
                cluster.world.member(1 + 3).close();
                cluster.pause(SETTLING);
                plain.await(cluster.insert("plain", 150));
                tenant.await(cluster.insert("tenants", 150));
                try (SimulatedStream late = cluster.watch("tenants", TENANT_OF_SHARD_1)) {
                    late.await(cluster.insert("tenants", 150));
                }
                locked.once("admin", BsonDocument.parse("{fsyncUnlock: 1}"));
            }
        });
    }

    @Test
    void aStreamFollowsItsTenantAndLeavesTheDonor() throws IOException {
        run(4, cluster -> {
            assertThat(cluster.explain("plain", "{}")).containsExactly("shard0");
            assertThat(cluster.explain("tenants", "{}")).hasSize(4);
            assertThat(cluster.explain("tenants", TENANT_OF_SHARD_1)).containsExactly("shard1");
            try (SimulatedStream tenant = cluster.watch("tenants", TENANT_OF_SHARD_1)) {
                int before = cluster.insert("tenants", 150);
                cluster.admin("{moveChunk: 'd.tenants', find: {k: 150}, to: 'shard3'}");
                int after = cluster.insert("tenants", 150);
                tenant.await(after);
                assertThat(cluster.explain("tenants", TENANT_OF_SHARD_1)).containsExactly("shard3");

                cluster.pause(Duration.ofSeconds(30));
                cluster.world.member(1 + 1).close();
                int last = cluster.insert("tenants", 150);
                tenant.await(last);
                assertThat(tenant.ids()).containsExactly(before, after, last);
            }
        });
    }

    @Test
    void aStreamFollowsACollectionFromBeforeItsCreationAndNarrowsAgain() throws IOException {
        run(4, cluster -> {
            try (SimulatedStream tenant = cluster.watch("later", TENANT_OF_SHARD_1)) {
                List<Integer> inserted = new ArrayList<>();
                for (String command : List.of(
                        "{movePrimary: 'd', to: 'shard2'}",
                        "{moveCollection: 'd.later', toShard: 'shard3'}",
                        "{shardCollection: 'd.later', key: {_id: 'hashed'}}",
                        "{reshardCollection: 'd.later', key: {k: 1}, numInitialChunks: 1}",
                        "{moveChunk: 'd.later', find: {k: 150}, to: 'shard0'}",
                        "{unshardCollection: 'd.later', toShard: 'shard1'}")) {
                    cluster.admin(command);
                    cluster.client.once(
                            World.DATABASE,
                            BsonDocument.parse(
                                    "{createIndexes: 'later', indexes: [{key: {_id: 'hashed'}, name: 'hashed'}]}"));
                    inserted.add(cluster.insert("later", 150));
                }
                cluster.pause(Duration.ofSeconds(30));
                IntStream.of(0, 2, 3)
                        .forEach(shard -> cluster.world.member(1 + shard).close());
                inserted.add(cluster.insert("later", 150));
                tenant.await(inserted.getLast());
                assertThat(tenant.ids()).isEqualTo(inserted);
            }
        });
    }

    @Test
    void aPreparedTransactionHoldsBackOnlyTheStreamsOnItsCollections() throws IOException {
        run(4, cluster -> {
            try (SimulatedStream plain = cluster.watch("plain", "{}");
                    SimulatedStream moved = cluster.watch("moved", "{}");
                    SimulatedStream tenants = cluster.watch("tenants", "{}")) {
                Set<String> decisions = Set.of(CommitRequests.DecisionRequest.NAME, CommitRequests.OutcomeRequest.NAME);
                cluster.network.drop(frame -> decisions.contains(commandOf(frame)));
                Client client = cluster.client;
                CompletableFuture<Boolean> committed = CompletableFuture.supplyAsync(
                        () -> client.begin(client)
                                .run(transaction -> transaction.statement(
                                        "{insert: 'tenants', documents: [{_id: -2, k: 0}, {_id: -1, k: 100}]}")),
                        Thread::startVirtualThread);
                cluster.pause(Duration.ofSeconds(1));
                int later = cluster.insert("tenants", 300);
                plain.await(cluster.insert("plain", 0));
                moved.await(cluster.insert("moved", 0));
                cluster.pause(SETTLING);
                assertThat(cluster.world.preparedTransactions()).isPositive();
                assertThat(tenants.ids()).doesNotContain(later);

                cluster.network.drop(_ -> false);
                assertThat(committed.join()).isTrue();
                tenants.await(later);
                assertThat(tenants.ids()).containsExactly(-2, -1, later);
            }
        });
    }

    private static void assertNoMore(Requests actual, Requests baseline) {
        System.out.println(actual + " against " + baseline);
        assertThat(actual.total())
                .as("%s against %s", actual, baseline)
                .isLessThanOrEqualTo(baseline.total() + TOLERANCE);
    }

    private static String commandOf(byte[] frame) {
        try {
            return FrameDecoder.decode(frame) instanceof Incoming.Msg request
                    ? String.valueOf(request.message().body().firstName())
                    : "";
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void run(int shards, Consumer<TenantCluster> test) throws IOException {
        Scheduler scheduler = new Scheduler(1);
        LossyNetwork network = new LossyNetwork(scheduler, 1, 0, 0);
        try (StorageResources resources = StorageResources.open(StorageLimits.DEFAULT);
                WorldFolder folder = new WorldFolder()) {
            scheduler.run(() -> {
                try (World world =
                        new World(scheduler, new Random(1), network, folder.path(), resources, Mutant.NONE, shards)) {
                    test.accept(new TenantCluster(world, network, shards));
                }
            });
        }
    }

    private record Requests(Map<String, Integer> byCommand) {
        int total() {
            return byCommand.values().stream().mapToInt(Integer::intValue).sum();
        }
    }

    /** Has {@code plain} on shard0, {@code moved} on shard1, and a range of {@code tenants} on every shard. */
    private static final class TenantCluster {
        private final World world;
        private final LossyNetwork network;
        private final Client client;
        private int lastId;

        TenantCluster(World world, LossyNetwork network, int shards) {
            this.world = world;
            this.network = network;
            client = world.client();
            admin("{balancerStop: 1}");
            // Otherwise each shard's heartbeat also reads the list of shards, which streams must not do for each event.
            admin("{setClusterParameter: {directShardAccess: {reject: false}}}");
            admin("{enableSharding: 'd', primaryShard: 'shard0'}");
            insert("plain", 0);
            insert("moved", 0);
            admin("{moveCollection: 'd.moved', toShard: 'shard1'}");
            admin("{shardCollection: 'd.tenants', key: {k: 1}, uniqueIds: false}");
            for (int shard = shards - 1; shard > 0; shard--) {
                String key = "{k: " + shard * TENANTS_PER_SHARD + "}";
                admin("{split: 'd.tenants', middle: " + key + "}");
                admin("{moveChunk: 'd.tenants', find: " + key + ", to: 'shard" + shard + "', _waitForDelete: true}");
            }
            world.settle();
            insert("moved", 0);
            insert("tenants", 0);
        }

        void admin(String command) {
            client.once("admin", BsonDocument.parse(command));
        }

        /** Returns the new document's {@code _id}. */
        int insert(String collection, int tenant) {
            lastId++;
            String insert = "{insert: '" + collection + "', documents: [{_id: " + lastId + ", k: " + tenant + "}]}";
            assertThat(client.once(World.DATABASE, BsonDocument.parse(insert))).doesNotContainKey("writeErrors");
            return lastId;
        }

        SimulatedStream watch(String collection, String filter) {
            return new SimulatedStream(world, network, collection, filter);
        }

        List<String> explain(String collection, String filter) {
            BsonDocument explain = BsonDocument.parse(
                    "{explain: " + SimulatedStream.aggregate(collection, filter) + ", verbosity: 'queryPlanner'}");
            return List.copyOf(
                    client.once(World.DATABASE, explain).getDocument("shards").keySet());
        }

        void pause(Duration duration) {
            world.clock().pause(duration.toNanos());
        }

        Requests requestsForEvents(String collection, String filter) {
            try (SimulatedStream stream = watch(collection, filter)) {
                return count(() -> IntStream.range(0, EVENTS).forEach(_ -> {
                    stream.await(insert(collection, 150));
                    pause(WRITE_INTERVAL);
                }));
            }
        }

        /** Counts the requests that members receive, except for {@link #BACKGROUND}. */
        Requests count(Runnable work) {
            pause(SETTLING);
            Map<String, Integer> counts = new TreeMap<>();
            network.observeWithAddress((address, frame) -> {
                if (!world.routers().contains(address)) {
                    counts.merge(commandOf(frame), 1, Integer::sum);
                }
            });
            work.run();
            network.observe(_ -> {});
            counts.keySet().removeAll(BACKGROUND);
            return new Requests(counts);
        }
    }
}
