package io.ostraka.bench.size;

import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.Indexes;
import com.mongodb.client.model.InsertManyOptions;
import com.mongodb.client.model.Updates;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.check.Check;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** A sharded collection of {@link Events} with two more indexes. One large tenant has 0.7% of them. */
@NullMarked
final class ShardedEvents {
    static final String NAMESPACE = "bench.events";
    static final int EVENT_BYTES = RawDocument.of(Events.event(0)).size();

    private static final int LARGE_TENANT = 10_000;
    private static final int LARGE_TENANT_INTERVAL = 143;

    /** The fields of {@code shardCollection} and {@code reshardCollection} that select the key and the layout. */
    final String keyAndLayout;

    private final ShardedCluster cluster;
    private final MongoCollection<BsonDocument> events;
    private final long count;
    private final int[] tenantSizes = new int[Events.TENANTS];

    ShardedEvents(ShardedCluster cluster, boolean hashed) {
        this(
                cluster,
                "events",
                cluster.settings.megabytes(),
                (hashed ? "key: {_id: 'hashed'}" : "key: {tenant: 1, _id: 1}")
                        + (cluster.isMongodb() ? "" : ", layout: '" + cluster.system + "'"));
    }

    private ShardedEvents(ShardedCluster cluster, String name, int megabytes, String keyAndLayout) {
        this.cluster = cluster;
        this.keyAndLayout = keyAndLayout;
        events = cluster.router.collection(name);
        count = (long) megabytes * Events.BATCH;
        for (long number = 0; number < count; number++) {
            tenantSizes[
                    withTenant(number, Events.key(number)).getInt32("tenant").getValue()]++;
        }
    }

    private void create() {
        cluster.router.admin("{shardCollection: '" + events.getNamespace() + "', " + keyAndLayout + "}");
        events.createIndex(Indexes.ascending("user"));
        events.createIndex(Indexes.ascending("at"));
    }

    private void insertBatch(long first) {
        events.insertMany(
                LongStream.range(first, first + Events.BATCH)
                        .mapToObj(number -> withTenant(number, Events.event(number)))
                        .toList(),
                new InsertManyOptions().ordered(false));
    }

    /** Migrates and queries small scratch collections on all shards, so that a short run does not measure the JIT compiler. */
    void rehearse(int shards, int seconds) {
        ShardedEvents scratch = new ShardedEvents(cluster, "scratch", 2 * shards, keyAndLayout);
        long start = System.nanoTime();
        while (SizeBench.secondsSince(start) < seconds) {
            scratch.create();
            cluster.router.admin("{configureCollectionBalancing: 'bench.scratch', chunkSize: 128}");
            for (long first = 0; first < scratch.count; first += Events.BATCH) {
                scratch.insertBatch(first);
            }
            Object uuid = Objects.requireNonNull(cluster.config("collections")
                            .find(Filters.eq("bench.scratch"))
                            .first())
                    .get("uuid");
            for (Document chunk :
                    cluster.config("chunks").find(Filters.eq("uuid", uuid)).into(new ArrayList<>())) {
                int owner = Integer.parseInt(chunk.getString("shard").substring("shard".length()));
                cluster.router
                        .client()
                        .getDatabase("admin")
                        .runCommand(new Document("moveChunk", "bench.scratch")
                                .append("bounds", List.of(chunk.get("min"), chunk.get("max")))
                                .append("to", "shard" + (owner + 1) % shards));
            }
            var _ = Clients.run(8, 1, 1, scratch::findOrUpdate);
            scratch.events.drop();
        }
    }

    /** Finds events in a small scratch collection, so that the client's JVM and the servers' have compiled that code. */
    void rehearseFinds(int seconds) {
        ShardedEvents scratch = new ShardedEvents(cluster, "scratch", 20, keyAndLayout);
        scratch.create();
        for (long first = 0; first < scratch.count; first += Events.BATCH) {
            scratch.insertBatch(first);
        }
        var _ = Clients.run(8, seconds, 1, scratch::find);
        scratch.events.drop();
    }

    private static BsonDocument withTenant(long number, BsonDocument event) {
        return number % LARGE_TENANT_INTERVAL == 0 ? event.append("tenant", new BsonInt32(LARGE_TENANT)) : event;
    }

    /** Inserts the events and waits for the work that follows. */
    void load() throws IOException {
        ShardedCluster.Usage before = cluster.usage();
        insertAll();
        cluster.onMembers("{fsync: 1}");
        cluster.awaitIdle();
        ShardedCluster.Usage after = cluster.usage();
        SizeBench.print(
                "    Until idle, %.1f CPU seconds and %.1f GB written per GB",
                (after.cpuMillis() - before.cpuMillis()) / 1e3,
                (double) (after.writtenBytes() - before.writtenBytes()) / count / EVENT_BYTES);
    }

    void insertAll() {
        cluster.router.admin("{enableSharding: 'bench', primaryShard: 'shard0'}");
        create();
        boolean largeCache = cluster.isMongodb() && cluster.settings.fastLoad();
        if (largeCache) {
            resizeCache(4_096);
        }
        long start = System.nanoTime();
        AtomicLong next = new AtomicLong();
        Clients.inParallel(4, _ -> {
            for (long first = next.getAndAdd(Events.BATCH); first < count; first = next.getAndAdd(Events.BATCH)) {
                insertBatch(first);
            }
        });
        SizeBench.print("  Load%s: %.1f s", largeCache ? " with a 4 GB cache" : "", SizeBench.secondsSince(start));
        if (largeCache) {
            cluster.onMembers("{fsync: 1}");
            resizeCache(cluster.settings.cacheMegabytes());
        }
    }

    private void resizeCache(int megabytes) {
        cluster.onMembers("{setParameter: 1, wiredTigerEngineRuntimeConfig: 'cache_size=" + megabytes + "M'}");
    }

    /** Returns the seconds that the scan takes. */
    void scanLargeTenant() throws IOException {
        long before = cluster.usage().readBytes();
        long start = System.nanoTime();
        // The second condition makes the server read every document.
        long found = events.countDocuments(Filters.and(Filters.eq("tenant", LARGE_TENANT), Filters.gte("status", 0)));
        double seconds = SizeBench.secondsSince(start);
        SizeBench.print(
                "  Scan of a tenant of %.1f MB: %.1f MB read in %.2f s",
                found * EVENT_BYTES / 1e6, (cluster.usage().readBytes() - before) / 1e6, seconds);
    }

    private BsonDocument anyKey(SplittableRandom random) {
        long number = random.nextLong(count);
        return withTenant(number, Events.key(number));
    }

    void find(SplittableRandom random) {
        Check.that(events.find(anyKey(random)).first() != null, "every event is found");
    }

    void findLatest(SplittableRandom random) {
        List<BsonDocument> latest = events.find(Filters.eq("tenant", random.nextInt(Events.TENANTS)))
                .sort(Indexes.descending("_id"))
                .limit(50)
                .into(new ArrayList<>());
        Check.that(!latest.isEmpty(), "every tenant has events");
    }

    void countTenants(int first, int tenants) {
        long found =
                events.countDocuments(Filters.and(Filters.gte("tenant", first), Filters.lt("tenant", first + tenants)));
        Check.that(found == Arrays.stream(tenantSizes, first, first + tenants).sum(), "the count is exact");
    }

    /** One operation in five is an update. */
    void findOrUpdate(SplittableRandom random) {
        if (random.nextInt(5) > 0) {
            find(random);
        } else {
            Check.that(
                    events.updateOne(anyKey(random), Updates.inc("views", 1)).getModifiedCount() == 1,
                    "every event is updated");
        }
    }

    /** Returns the bytes that these shards own. */
    static long bytesOn(ShardedCluster cluster, List<String> shards) {
        Document distribution = cluster.router
                .client()
                .getDatabase("admin")
                .aggregate(List.of(
                        Document.parse("{$shardedDataDistribution: {}}"),
                        new Document("$match", new Document("ns", NAMESPACE))))
                .first();
        return Objects.requireNonNull(distribution).getList("shards", Document.class).stream()
                .filter(shard -> shards.contains(shard.getString("shardName")))
                .mapToLong(shard -> shard.get("numOwnedDocuments", Number.class).longValue() * EVENT_BYTES)
                .sum();
    }
}
