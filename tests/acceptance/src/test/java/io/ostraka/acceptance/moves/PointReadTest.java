package io.ostraka.acceptance.moves;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.FindOneAndUpdateOptions;
import com.mongodb.client.model.Updates;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.SharedCluster;
import java.util.ArrayList;
import java.util.List;
import org.bson.Document;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Equalities that include {@code _id} skip the planner, and still match as a query does. */
@ExtendWith(SharedCluster.class)
class PointReadTest {
    private static MongoClient client;
    private static MongoCollection<Document> things;

    /** Puts two documents with the same {@code _id} on one shard. */
    @BeforeAll
    static void load(SharedCluster shared) {
        client = shared.client();
        Admin admin = new Admin(client);
        admin.run("{shardCollection: 'pointRead.things', key: {k: 1}, uniqueIds: false}");
        admin.run("{split: 'pointRead.things', middle: {k: 0}}");
        admin.run("{moveChunk: 'pointRead.things', find: {k: -1}, to: 'shard1'}");
        admin.run("{moveChunk: 'pointRead.things', find: {k: 1}, to: 'shard2'}");
        things = client.getDatabase("pointRead").getCollection("things");
        things.insertOne(Document.parse("{_id: 1, k: -5, name: 'low', tags: ['a', 'b'], size: 2.0}"));
        things.insertOne(Document.parse("{_id: 1, k: 5, name: 'high', tags: 'c', size: {$numberLong: '3'}}"));
        admin.run("{moveChunk: 'pointRead.things', find: {k: -1}, to: 'shard2'}");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            {_id: 1, k: -5}                      | low
            {k: 5, _id: 1}                       | high
            {_id: 1.0, k: {$numberLong: '5'}}    | high
            {_id: 1, k: -5, tags: 'b'}           | low
            {_id: 1, tags: 'c'}                  | high
            {_id: 1, size: 2}                    | low
            {_id: 1, size: 3}                    | high
            {_id: 1, k: 5, missing: null}        | high
            {_id: 1, k: 5, name: 'low'}          |
            {_id: 1, k: 5, missing: 1}           |
            {_id: 1, k: 6}                       |
            {_id: 2, k: 5}                       |
            {$and: [{_id: 2}, {_id: 1}], k: 5}   |
            """)
    void readsAndWritesChooseTheMatchingDocument(String json, String name) {
        Document filter = Document.parse(json);
        List<String> expected = name == null ? List.of() : List.of(name);
        assertThat(names(things.find(filter))).isEqualTo(expected);
        assertThat(names(things.find(filter).limit(1))).isEqualTo(expected);

        things.updateOne(filter, Updates.set("plain", json));
        assertThat(names(things.find(new Document("plain", json)))).isEqualTo(expected);

        try (ClientSession session = client.startSession()) {
            session.withTransaction(() -> things.updateOne(session, filter, Updates.set("inTransaction", json)));
        }
        assertThat(names(things.find(new Document("inTransaction", json)))).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"1, low", "-1, high"})
    void aSortChoosesAmongTheDocumentsOfOneId(int direction, String name) {
        FindOneAndUpdateOptions sorted = new FindOneAndUpdateOptions().sort(new Document("size", direction));
        Document id = new Document("_id", 1);
        assertThat(names(things.find(id).sort(sorted.getSort()))).hasSize(2).startsWith(name);
        assertThat(names(things.find().sort(new Document("_id", 1).append("size", direction))))
                .startsWith(name);
        assertThat(things.findOneAndUpdate(id, Updates.inc("chosen", 1), sorted))
                .containsEntry("name", name);
        // The router locates the document of an upsert before it sends the write.
        assertThat(things.findOneAndUpdate(id, Updates.inc("chosen", 1), sorted.upsert(true)))
                .containsEntry("name", name);
    }

    private static List<String> names(Iterable<Document> documents) {
        List<String> names = new ArrayList<>();
        documents.forEach(document -> names.add(document.getString("name")));
        return names;
    }
}
