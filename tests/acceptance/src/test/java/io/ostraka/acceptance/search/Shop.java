package io.ostraka.acceptance.search;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.lucene.analysis.Analyzer;
import org.apache.lucene.analysis.core.SimpleAnalyzer;
import org.apache.lucene.analysis.en.EnglishAnalyzer;
import org.apache.lucene.analysis.standard.StandardAnalyzer;
import org.bson.Document;

/** A random index definition, and random products for it. */
final class Shop {
    static final List<String> WORDS =
            List.of("red wine line pink Glass glasses chair the of running runs cat car bar garden box".split(" ", -1));
    static final List<String> TAGS = List.of("a", "ab", "b", "B", "c", "d", "e");

    private static final List<String> PATHS = List.of("t", "title", "body", "cast", "content", "firstName");
    private static final List<String> ANALYZER_NAMES = List.of("lucene.standard", "lucene.english", "lucene.simple");
    private static final List<Analyzer> ANALYZERS =
            List.of(new StandardAnalyzer(), new EnglishAnalyzer(), new SimpleAnalyzer());

    final Document definition;
    final List<Document> products = new ArrayList<>();

    private final Map<String, Analyzer> analyzers = new LinkedHashMap<>();
    private final Random random;

    Shop(Random random, int size) {
        this.random = random;
        int standard = random.nextInt(ANALYZERS.size());
        Document fields = Document.parse("{tag: {type: 'token'}, name: {type: 'autocomplete'}}");
        if (random.nextBoolean()) {
            fields.put("price", new Document("type", "number"));
        }
        for (String path : PATHS) {
            int own = random.nextInt(2 * ANALYZERS.size());
            if (own < ANALYZERS.size()) {
                fields.put(path, new Document("type", "string").append("analyzer", ANALYZER_NAMES.get(own)));
            }
            analyzers.put(path, ANALYZERS.get(own < ANALYZERS.size() ? own : standard));
        }
        definition = new Document("analyzer", ANALYZER_NAMES.get(standard))
                .append("mappings", new Document("dynamic", true).append("fields", fields));
        for (int id = 0; id < size; id++) {
            Document product = new Document("_id", id).append("group", random.nextInt(100));
            PATHS.forEach(path -> put(product, path, () -> words(6)));
            put(product, "name", () -> words(3));
            put(product, "tag", () -> pick(TAGS));
            put(
                    product,
                    "price",
                    () -> pick(
                            List.<Object>of(random.nextInt(20), (long) random.nextInt(20), random.nextInt(40) / 2.0)));
            products.add(product);
        }
    }

    private void put(Document product, String path, Supplier<Object> value) {
        switch (random.nextInt(8)) {
            case 0 -> {}
            case 1 -> product.put(path, null);
            case 2 -> product.put(path, List.of(value.get(), List.of(value.get())));
            default -> product.put(path, value.get());
        }
    }

    <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    String words(int most) {
        return Stream.generate(() -> pick(WORDS))
                .limit(1 + random.nextInt(most))
                .collect(Collectors.joining(" "));
    }

    List<String> textPaths() {
        return PATHS;
    }

    Analyzer analyzer(String path) {
        return analyzers.getOrDefault(path, ANALYZERS.getFirst());
    }

    /** Returns the values at a path, without arrays and nulls. */
    static List<Object> values(Document product, String path) {
        return flatten(product.get(path)).toList();
    }

    private static Stream<Object> flatten(Object value) {
        return value instanceof List<?> array ? array.stream().flatMap(Shop::flatten) : Stream.ofNullable(value);
    }
}
