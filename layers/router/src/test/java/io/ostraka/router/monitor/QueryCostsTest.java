package io.ostraka.router.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.bson.BsonDocument;
import org.bson.Document;
import org.junit.jupiter.api.Test;

class QueryCostsTest {
    @Test
    void aShapesHistoryContinuesAcrossGenerations() {
        QueryCosts costs = new QueryCosts();
        QueryCosts.Shape shape = new QueryCosts.Shape("d.c", "find", "{k: ?}", "AB");
        costs.tick(290_000);
        costs.record(shape, 2, 2, 1_000);
        costs.tick(300_000);
        costs.record(shape, 1, 1, 7_000);
        costs.tick(320_000);

        List<BsonDocument> merged = MonitorCommands.costliest(
                costs.shapes(true).stream().map(Document::toBsonDocument).toList());
        Document found = Document.parse(merged.getFirst().toJson());
        assertThat(found).containsEntry("count", 3).containsEntry("maxMicros", 7);
        assertThat(found.getList("counts", Integer.class)).hasSize(30).endsWith(0, 2, 1, 0);
        assertThat(found.getList("micros", Integer.class)).endsWith(0, 2, 7, 0);
    }
}
