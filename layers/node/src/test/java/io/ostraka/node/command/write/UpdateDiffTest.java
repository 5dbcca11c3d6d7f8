package io.ostraka.node.command.write;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.bson.RawDocument;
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
