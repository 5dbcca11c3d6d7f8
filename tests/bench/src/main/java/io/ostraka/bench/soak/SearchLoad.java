package io.ostraka.bench.soak;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.ReplaceOptions;
import io.ostraka.bench.cluster.ProcessCluster;
import io.ostraka.core.check.Check;
import io.ostraka.core.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** Gives one of a fixed number of articles a new word, which a search must then find. Not thread-safe. */
@NullMarked
final class SearchLoad {
    private static final int ARTICLES = 1_000;

    private final MongoCollection<Document> articles;
    private int words;

    SearchLoad(MongoClient client) {
        ProcessCluster.admin(client, "{shardCollection: 'soak.articles', key: {_id: 'hashed'}}");
        articles = client.getDatabase("soak").getCollection("articles");
        articles.createSearchIndex(Document.parse("{mappings: {dynamic: true}}"));
        for (int second = 0;
                !Objects.requireNonNull(articles.listSearchIndexes().first()).getBoolean("queryable");
                second++) {
            Check.that(second < 60, "an empty search index is ready within a minute");
            Clock.SYSTEM.pause(1_000_000_000);
        }
    }

    void operate(Random random) {
        int id = random.nextInt(ARTICLES);
        String word = "word" + words++;
        articles.replaceOne(
                Filters.eq(id), new Document("text", "an article about " + word), new ReplaceOptions().upsert(true));
        List<Object> found = articles.aggregate(
                        List.of(Document.parse("{$search: {text: {path: 'text', query: '" + word + "'}}}")))
                .map(article -> article.get("_id"))
                .into(new ArrayList<>());
        Check.that(found.equals(List.of(id)), "a search finds an acknowledged write");
    }
}
