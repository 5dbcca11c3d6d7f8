package io.ostraka.query.search;

import java.util.EnumSet;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** A parsed index definition: how each dotted path is indexed. Immutable. */
@NullMarked
public final class Mappings {
    /** How two vectors are compared. */
    public enum Similarity {
        COSINE,
        EUCLIDEAN,
        DOT_PRODUCT
    }

    /** The parts of a word that {@code autocomplete} finds: its prefixes, its suffixes, or any. */
    public enum Tokenization {
        EDGE_GRAM,
        RIGHT_EDGE_GRAM,
        N_GRAM
    }

    /** A vector field, and the parameters of its graph. */
    public record VectorField(
            int dimensions, Similarity similarity, boolean quantized, int maxEdges, int edgeCandidates) {}

    /** The analyzers of a string field. */
    public record TextField(AnalyzerName analyzer, AnalyzerName searchAnalyzer) {}

    /** A field of type {@code autocomplete}. */
    public record AutocompleteField(
            AnalyzerName analyzer, Tokenization tokenization, int minGrams, int maxGrams, boolean foldDiacritics) {}

    /** A collection of synonyms, in the database of the index. */
    public record SynonymMapping(String collection, AnalyzerName analyzer) {}

    /**
     * How one path is indexed.
     *
     * @param kinds the values that can be matched exactly and sorted
     * @param multi alternate analyzers, by name
     * @param lowercase whether tokens have the lowercase normalizer
     */
    public record PathMapping(
            boolean declared,
            Set<ValueKind> kinds,
            Optional<TextField> text,
            Map<String, TextField> multi,
            Optional<AutocompleteField> autocomplete,
            boolean lowercase,
            boolean stringFacet,
            boolean geo) {}

    private final boolean vectorIndex;
    private final Map<String, PathMapping> declared;
    private final Map<String, VectorField> vectors;
    private final Map<String, SynonymMapping> synonyms;

    /** Whether the undeclared fields below a path are indexed. The root is the empty path. */
    private final Set<String> dynamic;

    private final Set<String> excluded;
    private final Set<String> ancestors = new HashSet<>();
    private final PathMapping dynamicMapping;

    Mappings(
            boolean vectorIndex,
            Map<String, PathMapping> declared,
            Map<String, VectorField> vectors,
            Map<String, SynonymMapping> synonyms,
            Set<String> dynamic,
            Set<String> excluded,
            TextField defaultText) {
        this.vectorIndex = vectorIndex;
        this.declared = Map.copyOf(declared);
        this.vectors = Map.copyOf(vectors);
        this.synonyms = Map.copyOf(synonyms);
        this.dynamic = Set.copyOf(dynamic);
        this.excluded = Set.copyOf(excluded);
        for (String path : declared.keySet()) {
            for (String above = parent(path); !above.isEmpty(); above = parent(above)) {
                ancestors.add(above);
            }
        }
        dynamicMapping = new PathMapping(
                false,
                EnumSet.complementOf(EnumSet.of(ValueKind.TOKEN)),
                Optional.of(defaultText),
                Map.of(),
                Optional.empty(),
                false,
                false,
                false);
    }

    private static String parent(String path) {
        return path.substring(0, Math.max(0, path.lastIndexOf('.')));
    }

    public Map<String, VectorField> vectors() {
        return vectors;
    }

    public Map<String, SynonymMapping> synonyms() {
        return synonyms;
    }

    /** Whether a path reaches into arrays within arrays. The filters of a vector index do not, like queries. */
    public boolean flattensArrays() {
        return !vectorIndex;
    }

    /** Returns empty if the values at a path are not indexed. */
    public Optional<PathMapping> at(String path) {
        return isDynamic(path) ? Optional.of(dynamicMapping) : Optional.ofNullable(declared.get(path));
    }

    /** Whether the path or something below it is indexed. */
    public boolean covers(String path) {
        return declared.containsKey(path) || ancestors.contains(path) || isDynamic(path);
    }

    public boolean isDynamic(String path) {
        String above = path;
        while (!above.isEmpty() && !declared.containsKey(above) && !excluded.contains(above)) {
            above = parent(above);
        }
        return !above.equals(path) && dynamic.contains(above);
    }
}
