package io.ostraka.acceptance.search;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import java.util.ArrayList;
import java.util.List;
import org.bson.Document;

/** A collection with a default search index, and assertions on its pipelines. */
record Searches(MongoCollection<Document> collection) {
    static Searches create(MongoDatabase database, String name, String definition, String documents) {
        MongoCollection<Document> collection = database.getCollection(name);
        collection.insertMany(parse(documents));
        collection.createSearchIndex(Document.parse(definition));
        Corpus.awaitReady(collection);
        return new Searches(collection);
    }

    static List<Document> parse(String documents) {
        return Document.parse("{all: [" + documents + "]}").getList("all", Document.class);
    }

    List<Document> run(String pipeline) {
        return collection.aggregate(parse(pipeline)).into(new ArrayList<>());
    }

    void returns(String pipeline, String documents) {
        assertThat(run(pipeline)).as(pipeline).isEqualTo(parse(documents));
    }

    void finds(String pipeline, Object... ids) {
        assertThat(run(pipeline)).as(pipeline).map(found -> found.get("_id")).containsExactly(ids);
    }

    void matches(String operator, Object... ids) {
        finds("{$search: {" + operator + "}}, {$sort: {_id: 1}}", ids);
    }

    /** Checks the scores of a stage's results, to three digits. */
    void scores(String stage, Object... scores) {
        finds(stage + ", {$project: {_id: {$round: [{$meta: 'score'}, 3]}}}", scores);
    }

    void rejects(String pipeline, String message) {
        assertThatThrownBy(() -> run(pipeline)).as(pipeline).hasMessageContaining(message);
    }
}
