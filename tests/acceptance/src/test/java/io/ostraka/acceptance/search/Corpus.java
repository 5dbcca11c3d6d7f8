package io.ostraka.acceptance.search;

import static io.ostraka.acceptance.support.Awaiting.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.SearchIndexModel;
import com.mongodb.client.model.SearchIndexType;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bson.Document;

/** Random documents with a vector and a word, and the model against which their searches are checked. */
final class Corpus {
    private static final int DIMENSIONS = 12;

    final MongoCollection<Document> collection;
    private final NavigableMap<Integer, Document> model = new TreeMap<>();
    private final SplittableRandom random = new SplittableRandom(1);
    private int nextId;

    Corpus(MongoCollection<Document> collection) {
        this.collection = collection;
    }

    void createIndexes() {
        collection.createSearchIndexes(List.of(
                new SearchIndexModel(
                        "vectors",
                        Document.parse(
                                "{fields: [{type: 'filter', path: 'group'}, {type: 'vector', path: 'v', similarity: 'euclidean', numDimensions: "
                                        + DIMENSIONS + "}]}"),
                        SearchIndexType.vectorSearch()),
                new SearchIndexModel(Document.parse("{mappings: {dynamic: true}}"))));
        awaitReady(collection);
    }

    static void awaitReady(MongoCollection<Document> collection) {
        await(() -> collection.listSearchIndexes().into(new ArrayList<>()).stream()
                .allMatch(index -> index.getString("status").equals("READY")));
    }

    void insert(int count) {
        collection.insertMany(
                Stream.generate(() -> version(nextId++)).limit(count).toList());
    }

    private Document version(int id) {
        Document document = new Document("_id", id)
                .append("group", id % 300)
                .append("v", vector())
                .append("word", "w" + random.nextInt(50));
        model.put(id, document);
        return document;
    }

    private List<Double> vector() {
        return random.doubles(DIMENSIONS).boxed().toList();
    }

    /** Inserts, replaces and deletes, and then checks each kind of search. */
    void writeAndCheck() {
        insert(2);
        int replaced = model.ceilingKey(random.nextInt(nextId));
        collection.replaceOne(new Document("_id", replaced).append("group", replaced % 300), version(replaced));
        String word = model.get(replaced).getString("word");
        Document deleted = model.remove(model.ceilingKey(random.nextInt(nextId)));
        collection.deleteOne(deleted);

        assertThat(ids(Document.parse("{$search: {text: {path: 'word', query: '" + word + "'}}}")))
                .containsExactlyInAnyOrderElementsOf(model.keySet().stream()
                        .filter(id -> model.get(id).get("word").equals(word))
                        .toList());
        checkNearest(deleted.getList("v", Double.class), new Document(), _ -> true);
        checkNearest(vector(), new Document("group", replaced % 300), id -> id % 300 == replaced % 300);
    }

    private void checkNearest(List<Double> target, Document filter, Predicate<Integer> matches) {
        Map<Integer, Double> distances = new HashMap<>();
        model.keySet().stream().filter(matches).forEach(id -> {
            List<Double> vector = model.get(id).getList("v", Double.class);
            distances.put(
                    id,
                    IntStream.range(0, DIMENSIONS)
                            .mapToDouble(i -> Math.pow(vector.get(i) - target.get(i), 2))
                            .sum());
        });
        List<Integer> nearest = distances.keySet().stream()
                .sorted(Comparator.comparing(distances::get))
                .limit(12)
                .toList();
        Document search = Document.parse("{index: 'vectors', path: 'v', limit: 10, numCandidates: 200}")
                .append("queryVector", target)
                .append("filter", filter);
        assertThat(ids(new Document("$vectorSearch", search)))
                .hasSize(Math.min(10, nearest.size()))
                .doesNotHaveDuplicates()
                .isSubsetOf(nearest);
    }

    private List<Integer> ids(Document stage) {
        return collection
                .aggregate(List.of(stage))
                .map(document -> document.getInteger("_id"))
                .into(new ArrayList<>());
    }
}
