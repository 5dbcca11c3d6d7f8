package io.ostraka.query.search;

import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The index definitions of data format 7. A member of release 0.4.0 fails to maintain its indexes if it meets any other. */
@NullMarked
final class Format7Syntax {
    private static final Map<String, Set<String>> FIELD_OPTIONS = Map.ofEntries(
            Map.entry("string", Set.of("analyzer", "searchAnalyzer")),
            Map.entry("document", Set.of("dynamic", "fields")),
            Map.entry("vector", Set.of("path", "numDimensions", "similarity", "quantization", "hnswOptions")),
            Map.entry("knnVector", Set.of("dimensions", "similarity")),
            Map.entry("filter", Set.of("path")),
            Map.entry("token", Set.of()),
            Map.entry("number", Set.of()),
            Map.entry("date", Set.of()),
            Map.entry("boolean", Set.of()),
            Map.entry("objectId", Set.of()),
            Map.entry("uuid", Set.of()));
    private static final Set<String> LATER_ANALYZERS = Set.of("lucene.chinese", "lucene.japanese", "lucene.korean");

    private Format7Syntax() {}

    /** Returns the first type, option or analyzer of a valid definition that needs a later format. */
    static Optional<String> firstLaterFeature(SearchIndexSpec index) {
        SearchOptions definition = new SearchOptions("definition", index.definition());
        return (index.type().equals(SearchIndexSpec.VECTOR)
                        ? Stream.concat(
                                options(definition, Set.of("fields")),
                                definition.objects("fields").stream().flatMap(Format7Syntax::field))
                        : Stream.concat(
                                options(definition, Set.of("mappings", "analyzer", "searchAnalyzer", "storedSource")),
                                children(definition.object("mappings"))))
                .findFirst();
    }

    private static Stream<String> children(SearchOptions document) {
        return document.optional("fields").stream()
                .flatMap(fields -> fields.names().stream().flatMap(name -> fields.objects(name).stream()))
                .flatMap(Format7Syntax::field);
    }

    private static Stream<String> field(SearchOptions field) {
        Set<String> known = FIELD_OPTIONS.get(field.string("type"));
        return known == null ? Stream.of(field.string("type")) : Stream.concat(options(field, known), children(field));
    }

    private static Stream<String> options(SearchOptions options, Set<String> known) {
        return Stream.concat(
                options.names().stream().filter(name -> !name.equals("type") && !known.contains(name)),
                Stream.of("analyzer", "searchAnalyzer")
                        .filter(options::has)
                        .map(options::string)
                        .filter(LATER_ANALYZERS::contains));
    }
}
