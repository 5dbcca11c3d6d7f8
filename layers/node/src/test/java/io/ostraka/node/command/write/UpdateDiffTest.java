package io.ostraka.node.command.write;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.memory.MemoryBudget;
import io.ostraka.core.memory.RequestMemory;
import io.ostraka.core.time.Clock;
import java.util.ArrayList;
import java.util.List;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.junit.jupiter.api.Test;

/** Converts a diff with many fields under a long name. */
class UpdateDiffTest {
    private final List<Integer> fieldCounts = new ArrayList<>();

    @Test
    void longPathsAreSplitAcrossUpdates() {
        convert(wideDiff());
        assertThat(fieldCounts).containsExactly(42, 42, 16);
    }

    @Test
    void aMalformedDiffYieldsNoUpdate() {
        assertThatThrownBy(() -> convert(wideDiff().append("u", BsonBoolean.TRUE)))
                .hasMessageContaining("must be an object");
        assertThat(fieldCounts).isEmpty();
    }

    @Test
    void manyFieldsBelowADeepParentFitTheBudget() {
        BsonDocument fields = new BsonDocument();
        for (int i = 0; i < 10_000; i++) {
            fields.put("f" + i, BsonBoolean.TRUE);
        }
        BsonDocument diff = BsonDocument.parse("{sa: ".repeat(40) + "{i: " + fields.toJson() + "}".repeat(41));
        try (RequestMemory memory = new RequestMemory(new MemoryBudget(1 << 28), Clock.SYSTEM)) {
            memory.query().reserveParsed(MemoryBudget.Use.PARSED, 1, () -> false, Clock.SYSTEM, 0);
            long charged = memory.call(() -> {
                convert(diff);
                return memory.query().expandedBytes();
            });
            assertThat(charged).isPositive();
        }
        assertThat(fieldCounts).containsExactly(10_000);
    }

    private void convert(BsonDocument diff) {
        UpdateDiff.forEachUpdate(
                RawDocument.of(diff),
                update -> fieldCounts.add(update.get("$set").asDocument().size()));
    }

    private static BsonDocument wideDiff() {
        BsonDocument fields = new BsonDocument();
        for (int i = 0; i < 100; i++) {
            fields.put("f" + i, BsonBoolean.TRUE);
        }
        return new BsonDocument("s" + "x".repeat(100_000), new BsonDocument("i", fields));
    }
}
