package io.ostraka.query.search;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.path.FieldPath;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** A parsed index definition: how each dotted path is indexed. Immutable once it is built. */
@NullMarked
public final class Mappings {
    /** How two vectors are compared. */
    public enum Similarity {
        COSINE,
        EUCLIDEAN,
        DOT_PRODUCT
    }

    /** A vector field, and the parameters of its graph. */
    public record VectorField(
            int dimensions, Similarity similarity, boolean quantized, int maxEdges, int edgeCandidates) {}

    /** The analyzers of a string field. */
    public record TextField(AnalyzerName analyzer, AnalyzerName searchAnalyzer) {}

    private static final List<String> SIMILARITIES = List.of("cosine", "euclidean", "dotProduct");
    private static final List<String> TYPES = List.of(
            "string", "token", "number", "date", "boolean", "objectId", "uuid", "document", "vector", "knnVector");
    private static final int MAX_FIELDS = 1000;

    private final Map<String, VectorField> vectors = new HashMap<>();
    private final Map<String, TextField> texts = new HashMap<>();

    /** Has every declared path. */
    private final Map<String, Set<ValueKind>> kinds = new HashMap<>();

    /** The paths whose undeclared fields are indexed. The root is the empty path. */
    private final Set<String> dynamic = new HashSet<>();

    private final Set<String> ancestors = new HashSet<>();
    private final TextField defaultText;

    Mappings(boolean vectorIndex, BsonDocument source) {
        SearchOptions definition = new SearchOptions("definition", source);
        defaultText = parseText(definition, new TextField(AnalyzerName.STANDARD, AnalyzerName.STANDARD));
        if (vectorIndex) {
            definition.only("fields").objects("fields").forEach(this::addVectorOrFilter);
            if (vectors.isEmpty()) {
                throw definition.invalid("fields", "must have a field of type 'vector'");
            }
        } else {
            definition
                    .only("mappings", "analyzer", "searchAnalyzer", "storedSource")
                    .requireOff("storedSource");
            addDocument("", definition.object("mappings").only("dynamic", "fields"));
        }
    }

    private void addVectorOrFilter(SearchOptions field) {
        if (field.choice("type", List.of("vector", "filter")).equals("filter")) {
            declare(field.only("type", "path").string("path")).addAll(EnumSet.allOf(ValueKind.class));
        } else {
            addVector(
                    field.string("path"),
                    field.only("type", "path", "numDimensions", "similarity", "quantization", "hnswOptions"),
                    "numDimensions");
        }
    }

    private void addDocument(String path, SearchOptions document) {
        if (document.flag("dynamic")) {
            dynamic.add(path);
        }
        if (document.has("fields")) {
            SearchOptions fields = document.object("fields");
            for (String name : fields.names()) {
                fields.objects(name).forEach(field -> addField(path.isEmpty() ? name : path + "." + name, field));
            }
        }
    }

    private void addField(String path, SearchOptions field) {
        Set<ValueKind> declared = declare(path);
        String type = field.choice("type", TYPES);
        switch (type) {
            case "document" -> addDocument(path, field.only("type", "dynamic", "fields"));
            case "string" ->
                putOnce(texts, path, parseText(field.only("type", "analyzer", "searchAnalyzer"), defaultText));
            case "vector" ->
                addVector(
                        path,
                        field.only("type", "numDimensions", "similarity", "quantization", "hnswOptions"),
                        "numDimensions");
            case "knnVector" -> addVector(path, field.only("type", "dimensions", "similarity"), "dimensions");
            default -> {
                var _ = field.only("type");
                Stream.of(ValueKind.values())
                        .filter(kind -> kind.type().equals(type))
                        .forEach(declared::add);
            }
        }
    }

    private static TextField parseText(SearchOptions field, TextField inherited) {
        AnalyzerName analyzer = AnalyzerName.parse(field, "analyzer", inherited.analyzer());
        return new TextField(
                analyzer,
                AnalyzerName.parse(
                        field, "searchAnalyzer", field.has("analyzer") ? analyzer : inherited.searchAnalyzer()));
    }

    private void addVector(String path, SearchOptions field, String dimensions) {
        var _ = declare(path);
        SearchOptions graph =
                field.has("hnswOptions") ? field.object("hnswOptions").only("maxEdges", "numEdgeCandidates") : field;
        putOnce(
                vectors,
                path,
                new VectorField(
                        field.integer(dimensions, 1, Vectors.MAX_DIMENSIONS),
                        Similarity.values()[SIMILARITIES.indexOf(field.choice("similarity", SIMILARITIES))],
                        field.choice("quantization", "none", List.of("none", "scalar"))
                                .equals("scalar"),
                        graph.integer("maxEdges", 16, 64, 16),
                        graph.integer("numEdgeCandidates", 100, 3200, 100)));
    }

    private static <T> void putOnce(Map<String, T> fields, String path, T field) {
        if (fields.put(path, field) != null) {
            throw ErrorCode.BAD_VALUE.because("The search index maps '%s' twice to the same type", path);
        }
    }

    private Set<ValueKind> declare(String path) {
        if (path.isEmpty() || path.indexOf(0) >= 0 || FieldPath.of(path).hasEmptyPart()) {
            throw ErrorCode.BAD_VALUE.because("'%s' is not a valid path for a search index", path);
        }
        if (kinds.size() >= MAX_FIELDS && !isDeclared(path)) {
            throw ErrorCode.BAD_VALUE.because("A search index can declare at most %d fields", MAX_FIELDS);
        }
        for (String above = parent(path); !above.isEmpty(); above = parent(above)) {
            ancestors.add(above);
        }
        return kinds.computeIfAbsent(path, _ -> EnumSet.of(ValueKind.NULL));
    }

    private static String parent(String path) {
        return path.substring(0, Math.max(0, path.lastIndexOf('.')));
    }

    public Map<String, VectorField> vectors() {
        return Collections.unmodifiableMap(vectors);
    }

    public Optional<TextField> text(String path) {
        return isDynamic(path) ? Optional.of(defaultText) : Optional.ofNullable(texts.get(path));
    }

    /** Whether values of a kind can be matched exactly. Dynamic mappings index strings only as text. */
    public boolean indexes(String path, ValueKind kind) {
        return isDynamic(path)
                ? kind != ValueKind.TOKEN
                : kinds.getOrDefault(path, Set.of()).contains(kind);
    }

    /** Whether the path or something below it is indexed. */
    public boolean covers(String path) {
        return isDeclared(path) || ancestors.contains(path) || isDynamic(path);
    }

    public boolean isDeclared(String path) {
        return kinds.containsKey(path);
    }

    private boolean isDynamic(String path) {
        String above = path;
        while (!above.isEmpty() && !isDeclared(above)) {
            above = parent(above);
        }
        return !above.equals(path) && dynamic.contains(above);
    }
}
