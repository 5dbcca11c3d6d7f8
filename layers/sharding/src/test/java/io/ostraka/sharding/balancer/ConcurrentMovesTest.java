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
import java.util.Set;
import java.util.UUID;
import org.bson.BsonDocument;
import org.bson.BsonTimestamp;
import org.bson.types.ObjectId;
import org.junit.jupiter.api.Test;

class ConcurrentMovesTest {
    private static final ShardKey KEY = ShardKey.parse(BsonDocument.parse("{k: 1}"));
    private static final long CHUNK_BYTES = 1 << 20;

    private final List<ClusterState.Shard> shards = new ArrayList<>();
    private final List<ShardId> owners = new ArrayList<>();

    private void addShard(int chunks, boolean draining, int capacity, int freeChunks) {
        ShardId id = new ShardId("s" + shards.size());
        shards.add(new ClusterState.Shard(id, draining, Set.of(), freeChunks * CHUNK_BYTES, capacity, false));
        owners.addAll(Collections.nCopies(chunks, id));
    }

    private byte[] bound(int position) {
        if (position == 0) {
            return KEY.lowest();
        }
        return position == owners.size()
                ? KEY.highest()
                : KEY.bounds().encode(BsonDocument.parse("{k: " + position + "}"));
    }

    private ClusterState state(long meanBytes) {
        List<Chunk> chunks = new ArrayList<>();
        Map<ShardId, Long> bytes = new HashMap<>();
        for (int i = 0; i < owners.size(); i++) {
            chunks.add(new Chunk(new KeyRange(bound(i), bound(i + 1)), owners.get(i), i + 1L));
            bytes.merge(owners.get(i), meanBytes, Long::sum);
        }
        var head = new RoutingTable.Head(
                new Namespace("d", "c"),
                new UUID(0, 0),
                KEY,
                false,
                true,
                new Generation(new ObjectId(), new BsonTimestamp(1, 1)));
        return new ClusterState(
                shards,
                List.of(new ClusterState.Collection(
                        RoutingTable.of(head, chunks), bytes, CHUNK_BYTES, true, true, Set.of(), List.of())));
    }

    private List<String> round() {
        return BalancerPolicy.plan(state(CHUNK_BYTES)).stream()
                .map(move -> move.from() + ">" + move.to())
                .toList();
    }

    @Test
    void aNewShardReceivesFromSeveralDonorsAndNothingMovesTwice() {
        for (int chunks : new int[] {20, 20, 20, 0}) {
            addShard(chunks, false, 3, 100);
        }
        assertThat(round()).containsExactly("s0>s3", "s1>s3", "s2>s3");
        ClusterState state = state(CHUNK_BYTES);
        assertThat(BalancerPolicy.preview(state, ClusterLoad.NONE, 100)).hasSize(15);
        assertThat(BalancerPolicy.bytesToMove(state, state.collections().getFirst()))
                .isEqualTo(15 * CHUNK_BYTES);
    }

    @Test
    void aDrainingShardGivesToSeveralRecipients() {
        addShard(20, true, 3, 100);
        addShard(20, false, 1, 100);
        addShard(20, false, 4, 100);
        assertThat(round()).containsExactly("s0>s1", "s0>s2", "s0>s2");
    }

    @Test
    void aDrainWaitsForTheEmptiestShard() {
        addShard(20, true, 4, 100);
        addShard(20, false, 4, 100);
        addShard(0, false, 1, 100);
        assertThat(round()).containsExactly("s0>s2");
    }

    @Test
    void allIncomingRangesFitAboveTheDiskReserve() {
        addShard(20, true, 4, 100);
        addShard(0, false, 4, 5);
        assertThat(round()).hasSize(2);
    }

    @Test
    void doesNotOvershootIfTheMovedChunksAreTheFullOnes() {
        addShard(64, false, 8, 100);
        addShard(0, false, 8, 100);
        assertThat(BalancerPolicy.plan(state(CHUNK_BYTES / 16))).hasSize(2);
    }
}
