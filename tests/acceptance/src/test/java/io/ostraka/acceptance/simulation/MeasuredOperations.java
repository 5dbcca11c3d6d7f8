package io.ostraka.acceptance.simulation;

import static io.ostraka.acceptance.simulation.SizedCluster.KEY;
import static io.ostraka.acceptance.simulation.SizedCluster.OTHER_KEY;
import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.sharding.protocol.DdlRequests.RefreshPlacementRequest;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Runs the operations of {@link ShardCountTest}'s table in one cluster. */
@NullMarked
final class MeasuredOperations {
    /** The time for the effects of an operation that follow its reply. */
    private static final Duration AFTERMATH = Duration.ofMillis(50);

    /** The period of the routers' pings and of the idle balancer. */
    private static final Duration PERIOD = Duration.ofSeconds(10);

    private static final Duration SETTLING = Duration.ofSeconds(3);
    private static final Duration ELECTION = Duration.ofMillis(100);
    private static final String FIND = "{find: '@', filter: {k: " + KEY + "}}";

    private final World world;
    private final SizedCluster cluster;
    private final CostMeter meter;
    private final Client client;
    private final Map<String, Cost> costs = new LinkedHashMap<>();
    private int names;

    MeasuredOperations(World world, SizedCluster cluster, CostMeter meter) {
        this.world = world;
        this.cluster = cluster;
        this.meter = meter;
        client = cluster.client();
    }

    /** Returns the cost of each operation. Reshardings come last, because they replace the chunks and zone ranges. */
    Map<String, Cost> run() {
        cluster.pause(SETTLING);
        costs.put("idling", meter.of(() -> cluster.pause(PERIOD)));
        repeat("console, overview", () -> console("{clusterOverview: 1}"));
        repeat("console, collection tabs", () -> console("{chunkMap: 'd.@'}", "{keyHeatMap: 'd.@'}"));
        repeat(
                "console, other tabs",
                () -> console(
                        "{clusterTraffic: 1}",
                        "{clusterResources: 1}",
                        "{clusterOperations: 1}",
                        "{broadcastQueries: 1}"));
        repeat("find by key", () -> cost(() -> cluster.run(client, FIND)));
        repeat("insert", () -> cost(() -> cluster.write(client, "{insert: '@', documents: [{k: " + KEY + "}]}")));
        repeat("insert with a numeric _id", this::insertWithRemoteEntry);
        repeat("update by key", () -> cost(() -> cluster.update(client, KEY)));
        repeat("broadcast read", () -> cost(() -> cluster.run(client, "{find: '@', filter: {n: -1}}")));
        repeat("transaction on two shards", () -> cost(this::transaction));
        repeat("split", this::split);
        // Only this migration is the first from its donor to its recipient.
        costs.put("first migration", migration(cluster.insert()));
        repeat("repeated migration", () -> migration(cluster.insert()));
        repeat("snapshot read across a migration", this::snapshotRead);
        repeat("updateMany meets a migration", this::updateMany);
        repeat("balancerCollectionStatus", () -> cost(() -> cluster.admin("{balancerCollectionStatus: 'd.@'}")));
        repeat("balancer round", this::balancerRound);
        repeat("router start", () -> cost(this::startRouter));
        repeat("shard failover", () -> cost(this::failOverShard));
        repeat("config failover", () -> cost(this::failOverConfigServers));
        repeat("shardCollection", this::shardCollection);
        costs.put(
                "resharding's switch",
                meter.between("ReshardBlock", RefreshPlacementRequest.NAME, () -> reshard(false)));
        costs.put("update during a resharding", updateDuringResharding());
        return costs;
    }

    private void repeat(String name, Supplier<Cost> measurement) {
        costs.put(name, meter.lowest(measurement));
    }

    private Cost cost(Runnable work) {
        cluster.pause(AFTERMATH);
        return meter.of(() -> {
            work.run();
            cluster.pause(AFTERMATH);
        });
    }

    /** Inserts an {@code _id} whose entry is on another shard. A first insert opens the connection to that shard. */
    private Cost insertWithRemoteEntry() {
        while (true) {
            names++;
            String document = "{_id: " + -names + ", k: " + KEY + "}";
            Runnable insert = () -> cluster.write(client, "{insert: '@', documents: [" + document + "]}");
            if (cost(insert).requests().containsKey("_shardsvrWriteGlobalIndex")) {
                cluster.write(client, "{delete: '@', deletes: [{q: " + document + ", limit: 1}]}");
                return cost(insert);
            }
        }
    }

    private void transaction() {
        assertThat(client.begin(client).run(transaction -> {
                    var _ = transaction.statement(cluster.increment(KEY));
                    var _ = transaction.statement(cluster.increment(OTHER_KEY));
                }))
                .isTrue();
    }

    private Cost split() {
        return cost(() -> cluster.admin("{split: 'd.@', middle: {k: {$numberLong: '" + ++names + "'}}}"));
    }

    /** Includes the refresh of a router that did not know of the migration. */
    private Cost migration(int key) {
        Client other = world.clientOfRouter(1);
        String find = "{find: '@', filter: {k: " + key + "}}";
        cluster.move(key, 0);
        cluster.run(other, find);
        return cost(() -> {
            cluster.move(key, 2);
            cluster.run(other, find);
        });
    }

    private Cost snapshotRead() {
        int key = cluster.insert();
        cluster.move(key, 0);
        BsonDocument find = cluster.parse("{find: '@', filter: {k: " + key + "}, readConcern: {level: 'snapshot'}}");
        BsonDocument before = client.untilKnown(World.DATABASE, find);
        find.getDocument("readConcern").put("atClusterTime", before.get("operationTime"));
        cluster.admin("{moveChunk: 'd.@', find: {k: " + key + "}, to: 'shard2'}");
        cluster.update(client, key);
        return cost(() -> assertThat(client.all(World.DATABASE, find))
                .isEqualTo(before.getDocument("cursor").getArray("firstBatch").getValues()));
    }

    private Cost updateMany() {
        Client stale = world.clientOfRouter(1);
        int key = cluster.insert();
        cluster.move(key, 0);
        cluster.run(stale, "{count: '@'}");
        cluster.move(key, 2);
        return cost(() -> cluster.run(
                stale, "{update: '@', updates: [{q: {_id: " + key + "}, u: {$inc: {m: 1}}, multi: true}]}"));
    }

    private Cost balancerRound() {
        cluster.admin("{balancerStop: 1}");
        long before = balancerRounds();
        Cost cost = cost(() -> cluster.admin("{balancerStart: 1}"));
        assertThat(balancerRounds()).isGreaterThan(before);
        return cost;
    }

    private long balancerRounds() {
        return client.untilKnown("admin", cluster.parse("{balancerStatus: 1}"))
                .getNumber("numBalancerRounds")
                .longValue();
    }

    /** Refreshes a tab for each command. The HTTP endpoint, which is not simulated, joins the requests of equal tabs. */
    private Cost console(String... commands) {
        return cost(() -> World.together(Stream.of(commands)
                .<Runnable>map(command -> () -> cluster.admin(command))
                .toList()));
    }

    private void startRouter() {
        world.restartRouter(1);
        cluster.run(world.clientOfRouter(1), FIND);
    }

    private void failOverShard() {
        world.stepDown(0, ELECTION);
        cluster.update(client, KEY);
        cluster.pause(Duration.ofMillis(500));
    }

    private void failOverConfigServers() {
        world.stepDownConfigServer(ELECTION);
        var _ = split();
        cluster.pause(Duration.ofMillis(500));
    }

    private Cost shardCollection() {
        return cost(() -> cluster.admin("{shardCollection: 'd.new" + ++names + "', key: {k: 'hashed'}}"));
    }

    private void reshard(boolean reversible) {
        cluster.admin("{reshardCollection: 'd.@', key: {_id: 'hashed'}, zones: [], reversible: " + reversible
                + ", numInitialChunks: " + cluster.size(Dimension.SHARDS) + "}");
    }

    /** A reversible resharding copies writes to the former layout as any resharding does before its switch. */
    private Cost updateDuringResharding() {
        cluster.createCollection();
        reshard(true);
        cluster.update(client, KEY);
        cluster.pause(Duration.ofMillis(500));
        Cost cost = meter.lowest(() -> cost(() -> cluster.update(client, KEY)));
        cluster.admin("{finalizeReshardCollection: 'd.@'}");
        return cost;
    }
}
