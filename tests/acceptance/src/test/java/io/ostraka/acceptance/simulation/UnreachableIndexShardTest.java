package io.ostraka.acceptance.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.error.CommandException;
import java.time.Duration;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

/** Queries by a global index whose entries are on a shard without a primary. The document is on the other shard. */
@NullMarked
class UnreachableIndexShardTest {
    private static final long CLIENT_TIMEOUT_MILLIS = 120_000;

    @Test
    void aLookupWaitsOnlyOnceForTheShard() {
        World.run(1, 2, 0, (world, _) -> {
            Client client = world.client();
            client.admin("{balancerStop: 1}");
            client.admin("{enableSharding: 'd', primaryShard: 'shard0'}");
            client.admin("{addShardToZone: 'shard1', zone: 'EU'}");
            client.admin("{shardCollection: 'd.c', key: {k: 1}}");
            client.admin("{moveRange: 'd.c', min: {k: 0}, max: {k: {$maxKey: 1}}, toShard: 'shard1'}");
            client.untilKnown(
                    "d",
                    BsonDocument.parse(
                            "{createIndexes: 'c', indexes: [{key: {e: 1}, name: 'e', global: {zone: 'EU'}}]}"));
            client.write("d", BsonDocument.parse("{insert: 'c', documents: [{k: -1, e: 1}]}"));
            assertThat(client.all("d", BsonDocument.parse("{find: 'c', filter: {e: 1}}")))
                    .hasSize(1);
            Thread.ofVirtual().start(() -> world.stepDown(1, Duration.ofMinutes(3)));
            world.clock().pause(1_000_000);

            Duration direct = timeToFail(world, client, "{find: 'c', filter: {k: 1}}");
            Duration byIndex = timeToFail(world, client, "{find: 'c', filter: {e: 1}}");
            BsonDocument partial = client.once(
                    "d",
                    BsonDocument.parse("{find: 'c', filter: {e: 1}, allowPartialResults: true}"),
                    CLIENT_TIMEOUT_MILLIS);

            assertThat(byIndex).isLessThan(direct.multipliedBy(3).dividedBy(2));
            assertThat(partial.getDocument("cursor").getArray("firstBatch")).hasSize(1);
        });
    }

    /** Returns simulated time. */
    private static Duration timeToFail(World world, Client client, String find) {
        long start = world.clock().nanos();
        assertThatThrownBy(() -> client.once("d", BsonDocument.parse(find), CLIENT_TIMEOUT_MILLIS))
                .isInstanceOf(CommandException.class);
        return Duration.ofNanos(world.clock().nanos() - start);
    }
}
