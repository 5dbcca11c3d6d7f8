package io.ostraka.acceptance.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.Filters;
import io.ostraka.acceptance.support.Awaiting;
import java.util.List;
import java.util.stream.IntStream;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/**
 * Checks the fixture that release 0.5.0 wrote on one shard and config servers of three members each. It inserted the IDs 0 to 9
 * into each collection and was restarted. It then inserted 10 to 19, deleted place 6 and was killed, so only the Raft logs hold
 * those writes. The points, both kinds of index and the view need data format 8.
 */
@NullMarked
final class Format8Data {
    private Format8Data() {}

    static void verify(MongoDatabase database) {
        List<Integer> ids = IntStream.range(0, 20).filter(id -> id != 6).boxed().toList();
        MongoCollection<Document> places = database.getCollection("places");
        assertThat(places.find(Document.parse("{at: {$near: {$geometry: {type: 'Point', coordinates: [0, 2]}}}}")))
                .containsExactlyElementsOf(ids.stream().map(Format8Data::place).toList());
        Awaiting.await(() -> places.listSearchIndexes().first().getBoolean("queryable"));
        assertThat(places.aggregate(List.of(Document.parse("{$search: {autocomplete: {path: 'name', query: 'harb'}}}")))
                        .map(found -> found.getInteger("_id")))
                .containsExactlyInAnyOrderElementsOf(ids);
        assertThat(database.getCollection("doubled").countDocuments(Filters.eq("twice", 38)))
                .isOne();
        assertThat(database.getCollection("series")
                        .find()
                        .hint(new Document("_id", 1))
                        .map(found -> found.getInteger("_id")))
                .containsExactlyInAnyOrderElementsOf(
                        IntStream.range(0, 20).boxed().toList());
        for (String name : List.of("places", "series")) {
            assertThat(database.runCommand(new Document("validate", name))).containsEntry("valid", true);
        }
    }

    private static Document place(int id) {
        return new Document("_id", id)
                .append("name", "harbour" + id)
                .append(
                        "at",
                        new Document("type", "Point").append("coordinates", new Document("lng", id).append("lat", 2)));
    }
}
