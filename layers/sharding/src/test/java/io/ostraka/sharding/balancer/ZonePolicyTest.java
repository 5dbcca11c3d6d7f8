package io.ostraka.sharding.balancer;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.placement.Chunk;
import io.ostraka.core.placement.Generation;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonTimestamp;
import org.bson.types.ObjectId;
import org.junit.jupiter.api.Test;

class ZonePolicyTest {
    private static final ShardKey KEY = ShardKey.parse(BsonDocument.parse("{k: 1}"));
    private static final ShardId A = new ShardId("a");
    private static final ShardId B = new ShardId("b");
    private static final ShardId C = new ShardId("c");

    private static byte[] at(int k) {
        return KEY.bounds().encode(new BsonDocument("k", new BsonInt32(k)));
    }

    /** Chunk {@code i} starts at the key {@code 10 * i}, and is full. */
    private static ClusterState.Collection collection(List<ShardId> owners, List<Zone> zones) {
        List<Chunk> chunks = new ArrayList<>();
        Map<ShardId, Long> bytes = new HashMap<>();
        for (int i = 0; i < owners.size(); i++) {
            KeyRange range = new KeyRange(
                    i == 0 ? KEY.lowest() : at(10 * i), i + 1 == owners.size() ? KEY.highest() : at(10 * i + 10));
            chunks.add(new Chunk(range, owners.get(i), i + 1L));
            bytes.merge(owners.get(i), 100L, Long::sum);
        }
        var head = new RoutingTable.Head(
                new Namespace("d", "c"),
                new UUID(0, 0),
                KEY,
                false,
                true,
                new Generation(new ObjectId(), new BsonTimestamp(1, 1)));
        return new ClusterState.Collection(RoutingTable.of(head, chunks), bytes, 100, true, true, Set.of(), zones);
    }

    @Test
    void aChunkBelongsToTheZoneRangeThatCoversIt() {
        Random random = new Random(1);
        List<Zone> zones = new ArrayList<>();
        for (int min = -20; min < 3_020; min += 5 * random.nextInt(3)) {
            int max = min + 5 + 5 * random.nextInt(8);
            zones.add(new Zone(new KeyRange(at(min), at(max)), "z" + random.nextInt(3)));
            min = max;
        }
        Collections.shuffle(zones, random);
        ClusterState.Collection collection = collection(Collections.nCopies(300, A), zones);
        ZoneChunks grouped = new ZoneChunks(collection);
        for (Chunk chunk : collection.table().chunks()) {
            Optional<String> expected = zones.stream()
                    .filter(zone -> zone.range().covers(chunk.range()))
                    .map(Zone::name)
                    .findFirst();
            assertThat(collection.zoneOf(chunk.range())).isEqualTo(expected);
            assertThat(grouped.startsAt(expected, A, chunk.range().min())).isTrue();
        }
        assertThat(collection.groups().stream()
                        .mapToInt(zone -> grouped.count(zone, A))
                        .sum())
                .isEqualTo(300);
    }

    @Test
    void aDrainContinuesIfZoneRangesOverlap() {
        List<Zone> zones = List.of(
                new Zone(new KeyRange(KEY.lowest(), at(40)), "z"),
                new Zone(new KeyRange(at(10), at(20)), "nested"),
                new Zone(new KeyRange(at(30), at(50)), "later"));
        ClusterState.Collection collection = collection(Collections.nCopies(6, A), zones);
        ClusterState state = new ClusterState(
                List.of(
                        new ClusterState.Shard(A, true, Set.of(), Long.MAX_VALUE, 8, false),
                        new ClusterState.Shard(B, false, Set.of("z", "later"), Long.MAX_VALUE, 8, false)),
                List.of(collection));

        assertThat(BalancerPolicy.preview(state, ClusterLoad.NONE, 6)).hasSize(6);
        assertThat(collection.table().chunks())
                .extracting(chunk -> collection.zoneOf(chunk.range()).orElse(""))
                .containsExactly("z", "z", "z", "z", "later", "");
    }

    @Test
    void countsFollowAChangeOfTheZones() {
        ClusterState.Collection before =
                collection(List.of(A, A, A), List.of(new Zone(new KeyRange(at(10), at(20)), "z")));
        var after = new ClusterState.Collection(
                before.table(),
                before.bytes(),
                100,
                true,
                true,
                Set.of(),
                List.of(new Zone(new KeyRange(KEY.lowest(), at(20)), "z")));
        assertThat(new ZoneChunks(before).count(Optional.of("z"), A)).isOne();
        assertThat(new ZoneChunks(after).count(Optional.of("z"), A)).isEqualTo(2);
    }

    @Test
    void aDrainKeepsChunksInAZoneWhoseOtherShardIsAbsent() {
        ClusterState state = new ClusterState(
                List.of(
                        new ClusterState.Shard(A, true, Set.of("z"), Long.MAX_VALUE, 4, false),
                        new ClusterState.Shard(B, false, Set.of(), Long.MAX_VALUE, 4, false)),
                List.of(collection(List.of(A, A, C), List.of(new Zone(new KeyRange(KEY.lowest(), at(10)), "z")))),
                List.of(new ClusterState.Shard(C, false, Set.of("z"))));
        assertThat(BalancerPolicy.preview(state, ClusterLoad.NONE, 5))
                .singleElement()
                .satisfies(move -> {
                    assertThat(move.part().range()).isEqualTo(new KeyRange(at(10), at(20)));
                    assertThat(move.to()).isEqualTo(B);
                });
    }

    @Test
    void aRoundAvoidsTheShardsAndRangesOfRunningMigrations() {
        ClusterState.Collection collection = collection(List.of(A, A), List.of());
        ClusterState state = new ClusterState(
                List.of(
                        new ClusterState.Shard(A, true, Set.of(), Long.MAX_VALUE, 4, false),
                        new ClusterState.Shard(B, false, Set.of(), Long.MAX_VALUE, 4, false),
                        new ClusterState.Shard(C, false, Set.of(), Long.MAX_VALUE, 4, false)),
                List.of(collection));
        var running = new RunningMigrations(
                Set.of(), Set.of(B), Set.of(), Map.of(collection.uuid(), List.of(new KeyRange(at(0), at(5)))));
        assertThat(BalancerPolicy.plan(state, ClusterLoad.NONE, running).moves())
                .singleElement()
                .satisfies(move -> {
                    assertThat(move.part().range().min()).isEqualTo(at(10));
                    assertThat(move.to()).isEqualTo(C);
                });
    }
}
