package io.ostraka.router.target;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.RequestShape;
import io.ostraka.core.placement.Chunk;
import io.ostraka.core.placement.Generation;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.bson.BsonDocument;
import org.bson.BsonTimestamp;
import org.bson.types.ObjectId;
import org.junit.jupiter.api.Test;

class BroadcastShapesTest {
    private static final ShardKey KEY = ShardKey.parse(BsonDocument.parse("{k: 1}"));
    private static final RoutingTable TABLE = RoutingTable.of(
            new RoutingTable.Head(
                    new Namespace("d", "c"),
                    new UUID(0, 1),
                    KEY,
                    false,
                    true,
                    new Generation(new ObjectId(new byte[12]), new BsonTimestamp(1, 0))),
            List.of(new Chunk(new KeyRange(KEY.lowest(), KEY.highest()), new ShardId("a"), 1)));

    private final BroadcastShapes shapes = new BroadcastShapes();

    private void record(String field, int minute) {
        RawDocument find = RawDocument.of(BsonDocument.parse("{find: 'c', filter: {" + field + ": " + minute + "}}"));
        shapes.record(
                        TABLE,
                        RequestShape.of("d", find),
                        false,
                        () -> new BroadcastShapes.Cause("", Optional.empty()),
                        TimeUnit.MINUTES.toNanos(minute))
                .add(2_000);
    }

    @Test
    void theFiguresCoverTheLastTenMinutes() {
        for (int minute = -5; minute <= 30; minute++) {
            record("n", minute);
        }
        BsonDocument shape = shapes.recent(TimeUnit.MINUTES.toNanos(30)).getFirst();
        assertThat(shape.getInt64("count").getValue()).isEqualTo(10);
        assertThat(shape.getInt64("totalMicros").getValue()).isEqualTo(20);
        assertThat(shapes.recent(TimeUnit.MINUTES.toNanos(40))).isEmpty();
    }

    @Test
    void rareShapesDoNotDisplaceAFrequentOne() {
        for (int i = 0; i < 1_000; i++) {
            record("frequent", 0);
            record("rare" + i, 0);
        }
        assertThat(shapes.recent(0))
                .hasSize(200)
                .anyMatch(shape -> shape.getInt64("count").getValue() == 1_000);
    }
}
