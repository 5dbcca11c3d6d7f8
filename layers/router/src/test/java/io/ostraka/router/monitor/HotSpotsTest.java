package io.ostraka.router.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.junit.jupiter.api.Test;

class HotSpotsTest {
    private static final List<ShardId> SHARDS = List.of(new ShardId("a"), new ShardId("b"));

    private static boolean isSuspect(long... writesOfFirstShard) {
        return isSuspect(writes(SHARDS.getFirst(), writesOfFirstShard));
    }

    private static boolean isSuspect(Stream<KeySamples.Window> windows) {
        return HotSpots.needsDiagnosis(
                new KeySamples(0, 10_000, windows.toList(), List.of()), BsonDocument.parse("{k: 'hashed'}"), SHARDS);
    }

    private static Stream<KeySamples.Window> writes(ShardId shard, long... counts) {
        return IntStream.range(0, counts.length)
                .mapToObj(i -> new KeySamples.Window(
                        shard, new UUID(0, 0), true, 2_000L * i, 2_000L * (i + 1), counts[i], 1, List.of()));
    }

    /** Each argument holds the keys that are read in one window. */
    private static boolean movesOn(IntStream... keys) {
        List<KeySamples.Window> windows = IntStream.range(0, keys.length)
                .mapToObj(i -> new KeySamples.Window(
                        SHARDS.getFirst(),
                        new UUID(0, 0),
                        false,
                        2_000L * i,
                        2_000L * (i + 1),
                        100,
                        0,
                        keys[i].mapToObj(key -> BsonDocument.parse("{k: " + key + "}"))
                                .toList()))
                .toList();
        return HotSpots.movesOn(new KeySamples(0, 2_000L * keys.length, windows, List.of())
                .accesses(ShardKey.parse(BsonDocument.parse("{k: 1}"))));
    }

    @Test
    void aBackfillMovesOnAlthoughItPausesInTheMiddle() {
        assertThat(movesOn(IntStream.range(40, 50), IntStream.range(0, 100), IntStream.range(50, 60)))
                .isTrue();
    }

    @Test
    void aLoadThatReturnsToItsKeysDoesNotMoveOn() {
        assertThat(movesOn(IntStream.range(40, 50), IntStream.range(0, 100), IntStream.range(40, 50)))
                .isFalse();
    }

    @Test
    void anUnevenShareCountsOnlyIfManyWritesConfirmIt() {
        assertThat(isSuspect(Stream.concat(
                        writes(SHARDS.getFirst(), 7, 7, 7, 7, 7), writes(SHARDS.getLast(), 1, 1, 1, 1, 1))))
                .isFalse();
        assertThat(isSuspect(Stream.concat(
                        writes(SHARDS.getFirst(), 70, 70, 70, 70, 70), writes(SHARDS.getLast(), 10, 10, 10, 10, 10))))
                .isTrue();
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
