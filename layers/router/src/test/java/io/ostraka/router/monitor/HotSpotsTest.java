package io.ostraka.router.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.placement.ShardId;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.bson.BsonDocument;
import org.junit.jupiter.api.Test;

class HotSpotsTest {
    private static final List<ShardId> SHARDS = List.of(new ShardId("a"), new ShardId("b"));

    private static boolean isSuspect(long... writesOfFirstShard) {
        List<KeySamples.Window> windows = IntStream.range(0, writesOfFirstShard.length)
                .mapToObj(i -> new KeySamples.Window(
                        SHARDS.getFirst(),
                        new UUID(0, 0),
                        true,
                        2_000L * i,
                        2_000L * (i + 1),
                        writesOfFirstShard[i],
                        1,
                        List.of()))
                .toList();
        return HotSpots.needsDiagnosis(
                new KeySamples(0, 10_000, windows, List.of()), BsonDocument.parse("{k: 'hashed'}"), SHARDS);
    }

    @Test
    void aBurstAmongFewWritesIsNoHotSpot() {
        assertThat(isSuspect(1, 2, 50, 1, 1)).isFalse();
        assertThat(isSuspect(1, 25, 25, 1, 1)).isFalse();
    }

    @Test
    void steadyWritesCountAlsoBesideABurst() {
        assertThat(isSuspect(10, 12, 9, 14, 10)).isTrue();
        assertThat(isSuspect(20, 20, 500, 20, 20)).isTrue();
    }
}
