package io.ostraka.acceptance.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.faults.LossyNetwork;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToIntFunction;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Fills a world to a size in each {@link Dimension}, and sends commands for its current collection. */
@NullMarked
final class SizedCluster implements AutoCloseable {
    /** The key of a document on shard 0, which every session has updated. */
    static final int KEY = 0;

    /** The key of a document on shard 1. */
    static final int OTHER_KEY = 1;

    private final World world;
    private final ToIntFunction<Dimension> sizes;
    private final Client client;
    private final List<SimulatedStream> streams = new ArrayList<>();
    private int collections;
    private int keys;

    SizedCluster(World world, LossyNetwork network, ToIntFunction<Dimension> sizes) {
        this.world = world;
        this.sizes = sizes;
        client = world.clientOfRouter(0);
        while (world.routers().size() < size(Dimension.ROUTERS)) {
            var _ = world.addRouter();
        }
        admin("{enableSharding: 'd', primaryShard: 'shard0'}");
        for (int shard = 0; shard < size(Dimension.SHARDS); shard++) {
            admin("{addShardToZone: 'shard" + shard + "', zone: 'all'}");
        }
        for (int i = 1; i < size(Dimension.COLLECTIONS); i++) {
            admin("{shardCollection: 'd.other" + i + "', key: {k: 'hashed'}}");
        }
        // Otherwise the console finds a hot key and starts a shard key report, which paces itself by real CPU time.
        sampleKeys(false);
        createCollection();
        sampleKeys(true);
        for (int i = 0; i < size(Dimension.STREAMS); i++) {
            // An application's own polls are not a cost between servers.
            streams.add(new SimulatedStream(
                    world,
                    network.direct(),
                    collection(),
                    "{'documentKey.k': " + KEY + ", 'fullDocument.s': " + i + "}"));
        }
    }

    private void sampleKeys(boolean enabled) {
        for (int shard = 0; shard < size(Dimension.SHARDS); shard++) {
            world.clientOfShard(shard).admin("{setParameter: 1, keySampling: " + enabled + "}");
        }
    }

    int size(Dimension dimension) {
        return sizes.applyAsInt(dimension);
    }

    /** Creates a collection with the chunks, zone ranges and sessions, and makes it the current one. */
    void createCollection() {
        collections++;
        keys = 0;
        admin("{shardCollection: 'd.@', key: {k: 'hashed'}, numInitialChunks: " + size(Dimension.CHUNKS) + "}");
        admin("{configureCollectionBalancing: 'd.@', enableAutoMerger: false}");
        addZoneRanges();
        move(insert(), 0);
        move(insert(), 1);
        for (int i = 0; i < size(Dimension.SESSIONS); i++) {
            update(world.clientOfRouter(0), KEY);
        }
        for (int router = 0; router < world.routers().size(); router++) {
            run(world.clientOfRouter(router), "{count: '@'}");
        }
    }

    /** Each range is one chunk, so that the balancer has nothing to split. */
    private void addZoneRanges() {
        BsonDocument stored = client.all("config", parse("{find: 'collections', filter: {_id: 'd.@'}}"))
                .getFirst();
        BsonDocument find = parse("{find: 'chunks', sort: {min: 1}, batchSize: 100000, limit: "
                        + size(Dimension.ZONE_RANGES) + "}")
                .append("filter", new BsonDocument("uuid", stored.get("uuid")));
        for (BsonDocument chunk : client.all("config", find)) {
            var _ = client.untilKnown(
                    "admin",
                    parse("{updateZoneKeyRange: 'd.@', zone: 'all'}")
                            .append("min", chunk.get("min"))
                            .append("max", chunk.get("max")));
        }
    }

    private String collection() {
        return "c" + collections;
    }

    /** Parses a command in which {@code @} stands for the current collection. */
    BsonDocument parse(String json) {
        return BsonDocument.parse(json.replace("@", collection()));
    }

    /** Returns a client of the first router, which sends all commands that name no other client. */
    Client client() {
        return client;
    }

    void admin(String json) {
        var _ = client.untilKnown("admin", parse(json));
    }

    void run(Client sender, String json) {
        assertThat(sender.untilKnown(World.DATABASE, parse(json))).doesNotContainKey("writeErrors");
    }

    /** Inserts a document with a new key, and returns that key. */
    int insert() {
        int key = keys++;
        write(client, "{insert: '@', documents: [{_id: " + key + ", k: " + key + "}]}");
        return key;
    }

    void update(Client sender, int key) {
        write(sender, increment(key));
    }

    String increment(int key) {
        return "{update: '" + collection() + "', updates: [{q: {_id: " + key + ", k: " + key
                + "}, u: {$inc: {n: 1}}}]}";
    }

    /** Sends a write of exactly one document. */
    void write(Client sender, String json) {
        BsonDocument reply = sender.write(World.DATABASE, parse(json));
        assertThat(reply.getNumber("n").intValue()).as("%s", reply).isOne();
    }

    /** Migrates the chunk of a key, unless the shard already has it. */
    void move(int key, int shard) {
        admin("{moveChunk: 'd.@', find: {k: " + key + "}, to: 'shard" + shard + "', _waitForDelete: true}");
    }

    void pause(Duration duration) {
        world.clock().pause(duration.toNanos());
    }

    @Override
    public void close() {
        streams.forEach(SimulatedStream::stop);
        streams.forEach(SimulatedStream::close);
    }
}
