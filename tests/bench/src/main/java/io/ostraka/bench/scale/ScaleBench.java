package io.ostraka.bench.scale;

import io.ostraka.command.dispatch.SlowSettings;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Chunk;
import io.ostraka.core.placement.Generation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Ids;
import io.ostraka.node.expiry.OplogTruncator;
import io.ostraka.router.remote.ConfigServers;
import io.ostraka.router.remote.Shards;
import io.ostraka.router.routing.Routing;
import io.ostraka.router.routing.RoutingCache;
import io.ostraka.server.log.ServerLog;
import io.ostraka.server.process.MemberProcess;
import io.ostraka.server.process.ProcessSettings;
import io.ostraka.server.process.StartParameters;
import io.ostraka.sharding.balancer.BalancerPolicy;
import io.ostraka.sharding.balancer.ClusterState;
import io.ostraka.sharding.catalog.CatalogStore;
import io.ostraka.sharding.catalog.ChunkRow;
import io.ostraka.sharding.catalog.ClusterCatalog;
import io.ostraka.sharding.catalog.CollectionRow;
import io.ostraka.sharding.catalog.DatabaseRow;
import io.ostraka.sharding.catalog.MemberStore;
import io.ostraka.sharding.config.balancer.Balancer;
import io.ostraka.storage.StorageLimits;
import io.ostraka.storage.StorageResources;
import io.ostraka.wire.common.ProcessHooks;
import io.ostraka.wire.common.RecentLog;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonMaxKey;
import org.bson.BsonMinKey;
import org.bson.BsonString;
import org.bson.BsonTimestamp;
import org.bson.BsonValue;

/**
 * A million chunks on a thousand shards: a real config server that holds them, and a router's cache that asks it. Of each figure the
 * best of several rounds is printed, as others may use the machine.
 */
public final class ScaleBench {
    private static final int CHUNKS = 1_000_000;
    private static final int SHARDS = 1_000;
    private static final int BATCH = 5_000;
    private static final int ROUNDS = 5;
    private static final int LOOKUPS = 1 << 20;
    private static final long STEP = 1_000;
    private static final Namespace ORDERS = Namespace.parse("shop.orders");
    private static final ShardKey KEY = ShardKey.parse(new BsonDocument("customer", new BsonInt32(1)));

    private ScaleBench() {}

    public static void run() throws Exception {
        Path folder = Files.createTempDirectory("ostraka-bench-scale");
        try (ServerLog _ = ServerLog.quiet(System.err);
                StorageResources resources = StorageResources.open(StorageLimits.DEFAULT);
                MemberProcess config = config(folder, resources)) {
            fill(config);
            RoutingCache cache = new RoutingCache(
                    new Shards(config.client(), new ConfigServers(config.client(), config.connectionString())),
                    Clock.SYSTEM);
            print("first full load of a router, config server new", 1e9, 1, () -> cache.get(ORDERS, operation()));
            print("full load of a router", 1e9, ROUNDS, () -> {
                cache.flush();
                return cache.get(ORDERS, operation());
            });
            RoutingTable table = cache.get(ORDERS, operation()).table().orElseThrow();
            table(table);
            refresh(config, cache);
            balance(table);
        }
    }

    private static MemberProcess config(Path folder, StorageResources resources) {
        ProcessSettings process = new ProcessSettings(
                List.of("127.0.0.1"),
                0,
                ProcessSettings.OPEN_KEY,
                Optional.empty(),
                ProcessSettings.Limits.ofConnections(100),
                SlowSettings.over(60_000),
                RecentLog.NONE,
                ProcessHooks.NONE,
                List.of(),
                new BsonDocument(),
                StartParameters.DEFAULT,
                Clock.SYSTEM,
                Ids.system());
        return MemberProcess.start(
                process,
                new MemberProcess.Settings(
                        MemberProcess.Kind.CONFIG,
                        folder,
                        "config",
                        false,
                        resources,
                        OplogTruncator.Limits.DEFAULT,
                        0,
                        Balancer.Limits.DEFAULT));
    }

    private static Operation operation() {
        return Operation.ofProcess("bench", "admin", Deadline.in(Clock.SYSTEM, 600_000));
    }

    private static BsonDocument bound(long chunk) {
        BsonValue value =
                chunk == 0 ? new BsonMinKey() : chunk == CHUNKS ? new BsonMaxKey() : new BsonInt64(chunk * STEP);
        return new BsonDocument("customer", value);
    }

    private static void fill(MemberProcess config) {
        Ids ids = Ids.system();
        MemberStore store = new MemberStore(
                config.member().snapshots(),
                config.member().collections(),
                config.member().atomicWrite(),
                config.member().set().format(),
                config.member().clock(),
                config.member().settings().clock(),
                config.member().internal("bench", Deadline.never(Clock.SYSTEM)));
        BsonTimestamp now = store.tick();
        CollectionRow row = CollectionRow.create(
                ORDERS, ids.uuid(), KEY, false, new Generation(ids.objectId(), now), Clock.SYSTEM.wallMillis());
        DatabaseRow database = new DatabaseRow("shop", new ShardId("shard0"), ids.uuid(), now, 1);
        for (int from = 0; from < CHUNKS; from += BATCH) {
            List<CatalogStore.Change> batch = new ArrayList<>();
            for (int i = from; i < from + BATCH; i++) {
                ShardId owner = new ShardId("shard" + i % SHARDS);
                ChunkRow chunk = ChunkRow.first(
                        ids.objectId(), row.uuid(), KEY, bound(i), bound(i + 1L), owner, (1L << 32) + i, now);
                batch.add(new CatalogStore.Change.Put(ClusterCatalog.CHUNKS, chunk.toBson()));
            }
            store.commit(batch);
        }
        store.commit(List.of(
                new CatalogStore.Change.Put(ClusterCatalog.DATABASES, database.toBson()),
                new CatalogStore.Change.Put(ClusterCatalog.COLLECTIONS, row.document())));
    }

    private static void print(String what, double unit, int rounds, Supplier<?> body) {
        double best = Double.MAX_VALUE;
        for (int i = 0; i < rounds; i++) {
            long began = System.nanoTime();
            Object result = body.get();
            best = Math.min(best, System.nanoTime() - began);
            if (result == null) {
                throw new IllegalStateException("nothing was found");
            }
        }
        System.out.printf(
                Locale.ROOT, "%-50s %10.3f %s%n", what, best / unit, unit == 1e9 ? "s" : unit == 1e6 ? "ms" : "µs");
    }

    private static void table(RoutingTable table) {
        SplittableRandom random = new SplittableRandom(1);
        byte[][] keys = new byte[LOOKUPS][];
        for (int i = 0; i < LOOKUPS; i++) {
            keys[i] = KEY.bounds().encode(new BsonDocument("customer", new BsonInt64(random.nextLong(CHUNKS * STEP))));
        }
        print("a million look-ups: one, in µs, is as many seconds", 1e9, ROUNDS, () -> {
            int found = 0;
            for (byte[] key : keys) {
                found += table.ownerOf(key).name().length();
            }
            return found;
        });
        print("ten changed chunks laid over the table", 1e6, 200, () -> {
            List<Chunk> changed = new ArrayList<>();
            for (int i = 0; i < 10; i++) {
                Chunk old = table.chunkOf(keys[random.nextInt(LOOKUPS)]);
                changed.add(new Chunk(old.range(), new ShardId("shard1"), (2L << 32) + i));
            }
            return table.with(changed);
        });
    }

    /** A split on the config server, and a router that learns of it. */
    private static void refresh(MemberProcess config, RoutingCache cache) {
        Routing[] known = {cache.get(ORDERS, operation())};
        double[] best = {Double.MAX_VALUE, Double.MAX_VALUE};
        for (int i = 0; i < 50; i++) {
            BsonDocument split = new BsonDocument("_configsvrCommitSplit", new BsonString(ORDERS.toString()))
                    .append(
                            "version",
                            known[0].table().orElseThrow().highest().toRaw().toBson())
                    .append(
                            "points",
                            new org.bson.BsonArray(List.of(
                                    new BsonDocument("customer", new BsonInt64((i * 17_001L + 5) * STEP + 500)))));
            long began = System.nanoTime();
            io.ostraka.core.bson.RawDocument unused = config.client()
                    .run(config.address(), "admin", io.ostraka.core.bson.RawDocument.of(split), operation());
            best[0] = Math.min(best[0], System.nanoTime() - began);
            began = System.nanoTime();
            known[0] = cache.newerThan(known[0], operation());
            best[1] = Math.min(best[1], System.nanoTime() - began);
        }
        System.out.printf(Locale.ROOT, "%-50s %10.3f ms%n", "a split on the config server", best[0] / 1e6);
        System.out.printf(Locale.ROOT, "%-50s %10.3f ms%n", "a router learns of it", best[1] / 1e6);
    }

    private static void balance(RoutingTable table) {
        SplittableRandom random = new SplittableRandom(2);
        List<ClusterState.Shard> shards = new ArrayList<>();
        Map<ShardId, Long> bytes = new HashMap<>();
        for (int i = 0; i < SHARDS; i++) {
            ShardId shard = new ShardId("shard" + i);
            shards.add(new ClusterState.Shard(shard, i % 100 == 0, Set.of()));
            bytes.put(shard, (100 + random.nextLong(100)) << 30);
        }
        ClusterState state = new ClusterState(
                shards,
                List.of(new ClusterState.Collection(table, bytes, 128L << 20, true, true, Set.of(), List.of())));
        print("the balancer's plan", 1e9, ROUNDS, () -> BalancerPolicy.plan(state));
        System.out.println("  of " + BalancerPolicy.plan(state).size() + " moves at once");
    }
}
