package io.ostraka.server.training;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.function.IntFunction;
import java.util.function.IntUnaryOperator;
import java.util.random.RandomGenerator;
import org.bson.BsonArray;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.BsonDouble;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Generates one training client's requests from the templates in {@code requests.txt}. Not thread-safe. */
@NullMarked
final class TrainingRequests {

    /** The documents that each collection starts with. Their IDs count from zero. */
    static final int DOCUMENTS = 4_000;

    private static final int KEYS = DOCUMENTS / 10;
    private static final int IDS_PER_CLIENT = 10_000_000;
    private static final List<BsonDocument> TEMPLATES = readTemplates(frequency -> frequency);
    private static final List<BsonDocument> SINGLE_TEMPLATES = readTemplates(frequency -> frequency == 0 ? 1 : 0);
    private static final List<BsonDocument> COMMON_TEMPLATES =
            readTemplates(frequency -> frequency >= 32 ? frequency : 0);
    private static final BsonDocument DOCUMENT = BsonDocument.parse("""
            {_id: 0, account: 0, name: '#text', state: 'open', at: '#date', amount: '#id', rate: 0.5, paid: false,
             place: {town: '#text', note: null}, labels: ['#text', 'new'], version: 0,
             lines: [{product: '#key', count: 1, name: '#text'}, {product: '#key', count: 3, name: '#text'}]}""");
    private static final BsonDocument INCREMENT = BsonDocument.parse("{$inc: {version: 1}}");
    private static final BsonDocument MEASUREMENT = BsonDocument.parse("{at: '#date', source: '#key', value: '#id'}");
    private static final BsonDocument PLACE = BsonDocument.parse("{at: '#point', name: '#text'}");
    private static final BsonString FILLER = new BsonString("text ".repeat(80));

    private final RandomGenerator random;
    private final List<String> collections;
    private final int firstId;
    private int nextId;

    TrainingRequests(RandomGenerator random, int client, List<String> collections) {
        this.random = random;
        this.collections = collections;
        firstId = (client + 1) * IDS_PER_CLIENT;
        nextId = firstId;
    }

    private static List<BsonDocument> readTemplates(IntUnaryOperator copies) {
        try (InputStream file = Objects.requireNonNull(TrainingRequests.class.getResourceAsStream("requests.txt"))) {
            return new String(file.readAllBytes(), UTF_8)
                    .lines()
                    .filter(line -> !line.startsWith("#"))
                    .map(line -> line.split(" ", 2))
                    .flatMap(
                            line -> Collections.nCopies(
                                    copies.applyAsInt(Integer.parseInt(line[0])), BsonDocument.parse(line[1]))
                                    .stream())
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    BsonDocument next() {
        return fill(TEMPLATES.get(random.nextInt(TEMPLATES.size())));
    }

    /** Returns the requests that are sent only once. */
    List<BsonDocument> singles() {
        return SINGLE_TEMPLATES.stream().map(this::fill).toList();
    }

    /** Returns one of the most frequent requests, which are all cheap. */
    BsonDocument nextCommon() {
        return fill(COMMON_TEMPLATES.get(random.nextInt(COMMON_TEMPLATES.size())));
    }

    /** Returns a copy of a template with its placeholders replaced. */
    BsonDocument fill(BsonDocument template) {
        BsonDocument filled = new BsonDocument();
        template.forEach((name, value) -> filled.put(name, fillValue(value)));
        return filled;
    }

    private BsonValue fillValue(BsonValue value) {
        return switch (value) {
            case BsonDocument document -> fill(document);
            case BsonArray array -> array(array.size(), i -> fillValue(array.get(i)));
            case BsonString text when text.getValue().startsWith("#") -> generate(text.getValue());
            default -> value;
        };
    }

    private BsonValue generate(String placeholder) {
        return switch (placeholder) {
            case "#collection" -> new BsonString(collections.get(random.nextInt(collections.size())));
            case "#id" -> new BsonInt32(random.nextInt(DOCUMENTS));
            case "#ids" -> array(50, _ -> generate("#id"));
            case "#key" -> new BsonInt32(random.nextInt(KEYS));
            case "#text" -> new BsonString("term" + random.nextInt(KEYS));
            case "#date" -> new BsonDateTime(1_700_000_000_000L + random.nextInt(100_000_000));
            case "#point" ->
                new BsonDocument("type", new BsonString("Point"))
                        .append("coordinates", array(2, _ -> new BsonDouble(random.nextDouble(20))));
            case "#new" -> document(nextId++);
            case "#few" -> array(5, _ -> generate("#new"));
            case "#batch" -> array(random.nextInt(10) == 0 ? 1_500 : 60, _ -> generate("#new"));
            case "#places" -> array(50, _ -> place());
            case "#measurements" -> array(50, _ -> measurement());
            case "#updates" -> array(40, _ -> update(random.nextInt(DOCUMENTS)));
            case "#last" -> new BsonInt32(nextId - 1);
            case "#inserted" ->
                new BsonDocument("$gte", new BsonInt32(Math.max(firstId, nextId - 500)))
                        .append("$lt", new BsonInt32(nextId));
            default -> throw new IllegalArgumentException("Unknown placeholder " + placeholder);
        };
    }

    private static BsonDocument update(int id) {
        return new BsonDocument(
                        "q",
                        new BsonDocument("account", new BsonInt32(id % KEYS))
                                .append("version", new BsonDocument("$gte", new BsonInt32(0))))
                .append("u", INCREMENT);
    }

    BsonDocument place() {
        return fill(PLACE);
    }

    BsonDocument measurement() {
        return fill(MEASUREMENT);
    }

    BsonDocument document(int id) {
        return fill(DOCUMENT)
                .append("_id", new BsonInt32(id))
                .append("account", new BsonInt32(id % KEYS))
                .append("note", FILLER);
    }

    static BsonArray array(int size, IntFunction<BsonValue> element) {
        BsonArray array = new BsonArray(size);
        for (int i = 0; i < size; i++) {
            array.add(element.apply(i));
        }
        return array;
    }
}
