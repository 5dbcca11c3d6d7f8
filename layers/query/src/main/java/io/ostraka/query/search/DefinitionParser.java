package io.ostraka.query.search;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.path.FieldPath;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** Parses an index definition. Options that are not implemented are accepted where they cannot change a result. Single-use. */
@NullMarked
final class DefinitionParser {
    private static final int MAX_FIELDS = 1000;
    private static final int MAX_GRAM_LENGTH = 255;
    private static final List<String> SIMILARITIES = List.of("cosine", "euclidean", "dotProduct");
    private static final List<String> TOKENIZATIONS = List.of("edgeGram", "rightEdgeGram", "nGram");
    private static final List<String> TYPES = List.of(
            "string",
            "token",
            "autocomplete",
            "number",
            "date",
            "boolean",
            "objectId",
            "uuid",
            "geo",
            "document",
            "stringFacet",
            "numberFacet",
            "dateFacet",
            "vector",
            "knnVector");
    private static final String[] STRING_OPTIONS = {
        "type", "analyzer", "searchAnalyzer", "indexOptions", "store", "norms", "similarity"
    };
    private static final String[] VECTOR_OPTIONS = {
        "type", "numDimensions", "similarity", "quantization", "hnswOptions", "indexingMethod"
    };

    /** The fields that each path declares, by their type. */
    private final Map<String, Map<String, SearchOptions>> fields = new LinkedHashMap<>();

    private final Map<String, Mappings.VectorField> vectors = new HashMap<>();
    private final Map<String, Mappings.SynonymMapping> synonyms = new HashMap<>();
    private final Set<String> dynamic = new HashSet<>();
    private final Set<String> excluded = new HashSet<>();
    private final Mappings.TextField defaultText;

    private DefinitionParser(SearchOptions definition) {
        defaultText = analyzers(definition, new Mappings.TextField(AnalyzerName.STANDARD, AnalyzerName.STANDARD));
    }

    static Mappings parse(boolean vectorIndex, BsonDocument source) {
        SearchOptions definition = new SearchOptions("definition", source);
        DefinitionParser parser = new DefinitionParser(definition);
        if (vectorIndex) {
            parser.addVectorIndex(definition);
        } else {
            parser.addTextIndex(definition);
        }
        definition.requireOff("storedSource");
        var _ = definition.integer("numPartitions", 1, 4, 1);
        Map<String, Mappings.PathMapping> declared = new HashMap<>();
        parser.fields.forEach((path, types) -> declared.put(path, parser.mapping(types)));
        if (declared.values().stream().mapToInt(path -> 1 + path.multi().size()).sum() > MAX_FIELDS) {
            throw tooManyFields();
        }
        return new Mappings(
                vectorIndex,
                declared,
                parser.vectors,
                parser.synonyms,
                parser.dynamic,
                parser.excluded,
                parser.defaultText);
    }

    private void addVectorIndex(SearchOptions definition) {
        for (SearchOptions field :
                definition.only("fields", "storedSource", "numPartitions").objects("fields")) {
            String type = field.choice("type", List.of("vector", "filter"));
            String path = field.string("path");
            if (type.equals("filter")) {
                declare(path, type, field.only("type", "path"));
            } else {
                addVector(path, field.only(VECTOR_OPTIONS, "path"), "numDimensions");
            }
        }
        if (vectors.isEmpty()) {
            throw definition.invalid("fields", "must have a field of type 'vector'");
        }
    }

    private void addTextIndex(SearchOptions definition) {
        definition.only(
                "mappings",
                "analyzer",
                "searchAnalyzer",
                "synonyms",
                "analyzers",
                "typeSets",
                "storedSource",
                "numPartitions");
        definition.requireDefault("analyzers", new BsonArray());
        definition.requireDefault("typeSets", new BsonArray());
        definition.objects("synonyms").forEach(this::addSynonyms);
        addDocument("", definition.object("mappings").only("dynamic", "fields"));
    }

    private void addSynonyms(SearchOptions mapping) {
        String name = mapping.only("name", "analyzer", "source").string("name");
        SearchOptions source = mapping.object("source").only("collection");
        AnalyzerName analyzer = AnalyzerName.parse(mapping, "analyzer");
        if (analyzer.formsBigrams()) {
            throw mapping.invalid("analyzer", "must split text into words, not bigrams");
        }
        if (name.isEmpty()
                || synonyms.put(name, new Mappings.SynonymMapping(source.string("collection"), analyzer)) != null) {
            throw mapping.invalid("name", "must be unique and not empty");
        }
    }

    private void addDocument(String path, SearchOptions document) {
        if (document.flag("dynamic")) {
            dynamic.add(path);
        }
        if (document.has("fields")) {
            SearchOptions children = document.object("fields");
            for (String name : children.names()) {
                String child = path.isEmpty() ? name : path + "." + name;
                List<SearchOptions> types = children.objects(name);
                if (types.isEmpty()) {
                    excluded.add(child);
                }
                types.forEach(field -> addField(child, field));
            }
        }
    }

    private void addField(String path, SearchOptions field) {
        String type = field.choice("type", TYPES);
        declare(path, type, field);
        switch (type) {
            case "document" -> addDocument(path, field.only("type", "dynamic", "fields"));
            case "vector" -> addVector(path, field.only(VECTOR_OPTIONS), "numDimensions");
            case "knnVector" -> addVector(path, field.only("type", "dimensions", "similarity"), "dimensions");
            case "string" -> field.only(STRING_OPTIONS, "multi");
            case "token" -> field.only("type", "normalizer");
            case "autocomplete" ->
                field.only("type", "analyzer", "tokenization", "minGrams", "maxGrams", "foldDiacritics", "similarity");
            case "geo" -> field.only("type", "indexShapes").requireOff("indexShapes");
            case "number", "numberFacet" -> {
                field.only("type", "representation", "indexIntegers", "indexDoubles");
                field.requireDefault("representation", new BsonString("double"));
                field.requireDefault("indexIntegers", BsonBoolean.TRUE);
                field.requireDefault("indexDoubles", BsonBoolean.TRUE);
            }
            default -> field.only("type");
        }
    }

    private void declare(String path, String type, SearchOptions field) {
        if (path.isEmpty() || path.indexOf(0) >= 0 || FieldPath.of(path).hasEmptyPart()) {
            throw ErrorCode.BAD_VALUE.because("'%s' is not a valid path for a search index", path);
        }
        SearchOptions earlier =
                fields.computeIfAbsent(path, _ -> new HashMap<>()).put(type, field);
        if (earlier != null && !type.equals("document") && (type.equals("string") || !earlier.isSameAs(field))) {
            throw mappedTwice(path);
        }
        if (fields.size() > MAX_FIELDS) {
            throw tooManyFields();
        }
    }

    private Mappings.PathMapping mapping(Map<String, SearchOptions> types) {
        Set<ValueKind> kinds = EnumSet.of(ValueKind.NULL);
        for (ValueKind kind : ValueKind.values()) {
            // numberFacet and dateFacet are older names of number and date.
            if (Stream.of("filter", kind.type(), kind.type() + "Facet").anyMatch(types::containsKey)) {
                kinds.add(kind);
            }
        }
        Optional<SearchOptions> string = Optional.ofNullable(types.get("string"));
        Map<String, Mappings.TextField> multi = new HashMap<>();
        string.flatMap(field -> field.optional("multi")).ifPresent(alternates -> {
            for (String name : alternates.names()) {
                multi.put(name, text(alternates.object(name).only(STRING_OPTIONS)));
            }
        });
        SearchOptions token = types.get("token");
        return new Mappings.PathMapping(
                true,
                kinds,
                string.map(this::text),
                multi,
                Optional.ofNullable(types.get("autocomplete")).map(DefinitionParser::autocomplete),
                token != null
                        && token.choice("normalizer", "none", List.of("none", "lowercase"))
                                .equals("lowercase"),
                types.containsKey("stringFacet"),
                types.containsKey("geo"));
    }

    private Mappings.TextField text(SearchOptions field) {
        var _ = field.choice("type", List.of("string"));
        var _ = field.choice("indexOptions", "offsets", List.of("offsets", "positions"));
        var _ = field.flag("store");
        field.requireDefault("norms", new BsonString("include"));
        requireBm25(field);
        return analyzers(field, defaultText);
    }

    private static void requireBm25(SearchOptions field) {
        field.requireDefault("similarity", new BsonDocument("type", new BsonString("bm25")));
    }

    private static Mappings.TextField analyzers(SearchOptions field, Mappings.TextField inherited) {
        AnalyzerName analyzer = AnalyzerName.parse(field, "analyzer", inherited.analyzer());
        return new Mappings.TextField(
                analyzer,
                AnalyzerName.parse(
                        field, "searchAnalyzer", field.has("analyzer") ? analyzer : inherited.searchAnalyzer()));
    }

    private static Mappings.AutocompleteField autocomplete(SearchOptions field) {
        requireBm25(field);
        int minGrams = field.integer("minGrams", 1, MAX_GRAM_LENGTH, 2);
        int maxGrams = field.integer("maxGrams", 1, MAX_GRAM_LENGTH, 15);
        if (minGrams > maxGrams) {
            throw field.invalid("minGrams", "must not exceed maxGrams");
        }
        return new Mappings.AutocompleteField(
                AnalyzerName.parse(field, "analyzer", AnalyzerName.STANDARD),
                switch (field.choice("tokenization", "edgeGram", TOKENIZATIONS)) {
                    case "edgeGram" -> Mappings.Tokenization.EDGE_GRAM;
                    case "rightEdgeGram" -> Mappings.Tokenization.RIGHT_EDGE_GRAM;
                    default -> Mappings.Tokenization.N_GRAM;
                },
                minGrams,
                maxGrams,
                !field.has("foldDiacritics") || field.flag("foldDiacritics"));
    }

    private void addVector(String path, SearchOptions field, String dimensions) {
        declare(path, field.string("type"), field);
        field.requireDefault("indexingMethod", new BsonString("hnsw"));
        SearchOptions graph =
                field.has("hnswOptions") ? field.object("hnswOptions").only("maxEdges", "numEdgeCandidates") : field;
        Mappings.VectorField vector = new Mappings.VectorField(
                field.integer(dimensions, 1, Vectors.MAX_DIMENSIONS),
                switch (field.choice("similarity", SIMILARITIES)) {
                    case "cosine" -> Mappings.Similarity.COSINE;
                    case "euclidean" -> Mappings.Similarity.EUCLIDEAN;
                    default -> Mappings.Similarity.DOT_PRODUCT;
                },
                field.choice("quantization", "none", List.of("none", "scalar")).equals("scalar"),
                graph.integer("maxEdges", 16, 64, 16),
                graph.integer("numEdgeCandidates", 100, 3200, 100));
        if (vectors.put(path, vector) != null) {
            throw mappedTwice(path);
        }
    }

    private static CommandException mappedTwice(String path) {
        return ErrorCode.BAD_VALUE.because("The search index maps '%s' twice to the same type", path);
    }

    private static CommandException tooManyFields() {
        return ErrorCode.BAD_VALUE.because("A search index can declare at most %d fields", MAX_FIELDS);
    }
}
