package io.ostraka.sharding.mover;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.node.migration.MigrationWriter;
import java.util.List;
import java.util.stream.IntStream;
import org.bson.BsonDocument;
import org.junit.jupiter.api.Test;

class CloneBufferTest {
    private final CloneBuffer buffer = new CloneBuffer(ShardKey.parse(BsonDocument.parse("{k: 1}")), 2);

    private static List<RawDocument> documents(int... keys) {
        return IntStream.of(keys)
                .mapToObj(key -> new RawBuilder()
                        .put("k", key)
                        .put("padding", "x".repeat(1_000))
                        .build())
                .toList();
    }

    @Test
    void aBatchWithManyIndexEntriesIsSplitUnlessMembersAreDistant() {
        List<RawDocument> batch = documents(new int[7_001]);
        assertThat(buffer.split(batch, 1)).extracting(List::size).containsExactly(3_500, 3_501);
        assertThat(buffer.split(batch, 4)).hasSize(1);
        assertThat(buffer.split(List.of(), 1)).hasSize(1);
    }

    @Test
    void onlyKeysAboveAllWrittenOnesAreKnownToBeNew() {
        buffer.stored(documents(5).getFirst());
        buffer.add(documents(4, 5, 9, 7), 0);
        assertThat(buffer.take())
                .extracting(MigrationWriter.Cloned::mayExist)
                .containsExactly(true, true, false, false);
        buffer.add(documents(8, 9, 10), 0);
        assertThat(buffer.take()).extracting(MigrationWriter.Cloned::mayExist).containsExactly(true, true, false);
    }

    @Test
    void batchesAreCombinedOnlyWhileReplicationIsFast() {
        buffer.add(documents(new int[100]), 0);
        assertThat(buffer.isFull(0)).isTrue();
        buffer.committed(100_000, 10_000_000);
        assertThat(buffer.isFull(0)).isFalse();
        buffer.committed(100_000, 1_000_000_000);
        assertThat(buffer.isFull(0)).isTrue();
    }
}
