package io.ostraka.acceptance.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.bson.Document;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PlanCacheTest {
    private static final List<Document> STATS = List.of(Document.parse("{$planCacheStats: {}}"));

    @TempDir
    Path folder;

    private static Document planner(MongoCollection<Document> things, String filter) {
        return things.find(Document.parse(filter)).explain().get("queryPlanner", Document.class);
    }

    @Test
    void aShapeIgnoresValuesAndTheOrderOfConditions() {
        try (OneNode node = new OneNode(folder);
                MongoClient client = node.client()) {
            MongoDatabase database = client.getDatabase("d");
            MongoCollection<Document> things = database.getCollection("things");
            things.insertMany(IntStream.range(0, 70)
                    .mapToObj(i -> new Document("x", i % 5).append("y", i))
                    .toList());
            things.createIndex(new Document("x", 1));
            things.createIndex(new Document("y", 1));

            assertThat(things.find(Document.parse("{x: 1, y: 6}"))).hasSize(1);
            assertThat(things.find(Document.parse("{y: 7, x: 2}"))).hasSize(1);
            assertThat(things.aggregate(STATS)).hasSize(1);
            assertThat(things.find(Document.parse("{y: {$gt: 60}, x: 2}"))).hasSize(2);
            assertThat(things.aggregate(STATS)).hasSize(2);
            database.runCommand(Document.parse("{planCacheClear: 'things', query: {y: 2, x: 9}}"));
            assertThat(things.aggregate(STATS)).hasSize(1);

            database.runCommand(
                    Document.parse("{planCacheSetFilter: 'things', query: {x: 1, y: 3}, indexes: ['x_1']}"));
            Document filtered = planner(things, "{y: 8, x: 3}");
            assertThat(filtered).containsEntry("indexFilterSet", true);
            assertThat(filtered.get("winningPlan").toString()).contains("x_1");
            database.runCommand(Document.parse("{planCacheClearFilters: 'things', query: {y: 0, x: 0}}"));
            assertThat(planner(things, "{x: 3, y: 8}").get("winningPlan").toString())
                    .contains("y_1");
        }
    }
}
