package io.ostraka.router.routing;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.placement.Chunk;
import io.ostraka.core.placement.Generation;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import org.bson.BsonDocument;
import org.bson.BsonTimestamp;
import org.bson.types.ObjectId;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AlignmentsTest {
    private static RoutingTable table(int number, String pattern) {
        ShardKey key = ShardKey.parse(BsonDocument.parse(pattern));
        Generation generation = new Generation(new ObjectId(new byte[12]), new BsonTimestamp(number, 0));
        return RoutingTable.of(
                new RoutingTable.Head(
                        new Namespace("d", "c" + number), new UUID(0, number), key, false, true, generation),
                List.of(new Chunk(new KeyRange(key.lowest(), key.highest()), new ShardId("a"), 1)));
    }

    private static RoutingTable move(RoutingTable table, String min, String max, String to) {
        var bounds = table.key().bounds();
        KeyRange range = new KeyRange(
                bounds.encode(bounds.complete(BsonDocument.parse(min))),
                bounds.encode(bounds.complete(BsonDocument.parse(max))));
        return table.with(
                List.of(new Chunk(range, new ShardId(to), table.highest().asLong() + 1)));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4})
    void checkingOnlyChangedChunksGivesTheResultOfAFullCheck(int seed) {
        Random random = new Random(seed);
        RoutingTable[] tables = {table(1, "{t: 1, a: 1}"), table(2, "{t: 1, b: 1}")};
        List<RoutingTable[]> history = new ArrayList<>();
        Alignments incremental = new Alignments();
        int aligned = 0;
        for (int step = 0; step < 200; step++) {
            int tenant = random.nextInt(20);
            String min = "{t: " + tenant + "}";
            String max = "{t: " + (tenant + 1) + "}";
            String to = random.nextBoolean() ? "a" : "b";
            int first = random.nextInt(2);
            String part = "{t: " + tenant + ", " + (first == 0 ? "a" : "b") + ": 5}";
            tables[first] = move(tables[first], part, max, to);
            history.add(tables.clone());
            tables[first] = move(tables[first], min, part, to);
            history.add(tables.clone());
            tables[1 - first] = move(tables[1 - first], min, max, to);
            history.add(tables.clone());
            List<RoutingTable[]> asked = new ArrayList<>(history.subList(history.size() - 3, history.size()));
            asked.add(new RoutingTable[] {history.get(random.nextInt(history.size()))[0], tables[1]});
            for (RoutingTable[] pair : asked) {
                boolean expected = new Alignments().isAligned(pair[0], pair[1]);
                assertThat(incremental.isAligned(pair[0], pair[1])).isEqualTo(expected);
                aligned += expected ? 1 : 0;
            }
        }
        assertThat(aligned).isBetween(200, 700);
    }
}
