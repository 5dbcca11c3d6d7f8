package io.ostraka.router.write;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Chunk;
import io.ostraka.core.placement.Generation;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Ids;
import io.ostraka.core.time.ManualClock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import org.bson.BsonDocument;
import org.bson.BsonTimestamp;
import org.bson.types.ObjectId;
import org.junit.jupiter.api.Test;

class GeneratedIdsTest {
    private static final int DOCUMENTS = 1_000;

    private static Clock clockAt(long second) {
        ManualClock clock = new ManualClock();
        clock.advance(Duration.ofSeconds(second));
        return clock;
    }

    @Test
    void hashedIdsReachTheSameShardInEachAttemptAndKeepTheShardsShares() {
        RoutingTable table = table(
                "{'a.b': 1, _id: 'hashed'}",
                "{'a.b': 1, _id: NumberLong(0)}",
                "{'a.b': 1, _id: NumberLong('" + (1L << 62) + "')}");
        GeneratedIds first = attemptAt(1);
        GeneratedIds retry = attemptAt(2);
        Map<String, Integer> counts = new TreeMap<>();
        for (int index = 0; index < DOCUMENTS; index++) {
            Route.One route = (Route.One) first.routeRetryable(index, table);
            assertThat(table.ownerOf(table.key().keyOf(route.statement()))).isEqualTo(route.shard());
            assertThat(first.routeRetryable(index, table)).isEqualTo(route);
            assertThat(((Route.One) retry.routeRetryable(index, table)).shard()).isEqualTo(route.shard());
            counts.merge(route.shard().name(), 1, Integer::sum);
        }
        assertThat(counts.get("s0")).isBetween(450, 550);
        assertThat(counts.get("s1")).isBetween(200, 300);
        assertThat(counts.get("s2")).isBetween(200, 300);
    }

    @Test
    void attemptsOnBothSidesOfAChunkBoundaryReachTheSameShard() {
        RoutingTable table = table("{_id: 1}", "{_id: ObjectId('000000020000000000000000')}");
        ShardId last = new ShardId("s1");
        GeneratedIds first = attemptAt(1);
        GeneratedIds retry = attemptAt(2);
        assertThat(first.routeRetryable(0, table)).isEqualTo(new Route.Handover(last, first.document(0)));
        assertThat(retry.routeRetryable(0, table)).isEqualTo(new Route.One(last, retry.document(0)));
    }

    /** Returns an attempt of one retryable insert, on a router of its own. */
    private static GeneratedIds attemptAt(int second) {
        Operation.Options options = new Operation.Options(
                "db",
                Optional.of(raw("{id: UUID('00000000-0000-4000-8000-000000000001')}")),
                OptionalLong.of(1),
                Operation.InTransaction.NO,
                List.of(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty());
        return new GeneratedIds(
                Collections.nCopies(DOCUMENTS, raw("{other: 1, a: {b: 1}}")),
                new Ids(clockAt(second), new Random(second)),
                options);
    }

    /** Returns a table in which each chunk has a shard of its own. */
    private static RoutingTable table(String pattern, String... splitPoints) {
        ShardKey key = ShardKey.parse(BsonDocument.parse(pattern));
        List<Chunk> chunks = new ArrayList<>();
        byte[] from = key.lowest();
        for (int i = 0; i <= splitPoints.length; i++) {
            byte[] to =
                    i == splitPoints.length ? key.highest() : key.bounds().encode(BsonDocument.parse(splitPoints[i]));
            chunks.add(new Chunk(new KeyRange(from, to), new ShardId("s" + i), i + 1L));
            from = to;
        }
        Generation generation = new Generation(new ObjectId(1, 1), new BsonTimestamp(1, 1));
        return RoutingTable.of(
                new RoutingTable.Head(new Namespace("db", "c"), new UUID(1, 1), key, false, true, generation), chunks);
    }

    private static RawDocument raw(String json) {
        return RawDocument.of(BsonDocument.parse(json));
    }
}
