package io.ostraka.query.search;

import io.ostraka.core.path.FieldPath;
import io.ostraka.query.filter.FilterBounds;
import io.ostraka.query.filter.FilterParser;
import io.ostraka.query.filter.Intervals;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** A validated operator of {@code $search}. The filter of {@code $vectorSearch} is translated to these too. */
@NullMarked
public sealed interface SearchOperator {
    /** The largest product of nested boosts, which keeps scores finite. */
    double MAX_BOOST = 1e30;

    /** A dotted path, in which {@code *} matches any characters if it is a wildcard, and its alternate analyzer. */
    record TextPath(String text, boolean wildcard, Optional<String> multi) {}

    /** How far a word may be from the query's. */
    record Fuzziness(int maxEdits, int prefixLength, int maxExpansions) {}

    /** Any or all words of one of the queries occur at one of the paths. */
    record Text(
            List<String> queries,
            List<TextPath> paths,
            Optional<Fuzziness> fuzzy,
            boolean allWords,
            Optional<String> synonyms)
            implements SearchOperator {}

    /** The words of one of the queries occur in order. */
    record Phrase(List<String> queries, List<TextPath> paths, int slop, Optional<String> synonyms)
            implements SearchOperator {}

    /** The path has a word that completes a word of a query, or words that complete all of them in sequence. */
    record Autocomplete(List<String> queries, String path, Optional<Fuzziness> fuzzy, boolean sequential)
            implements SearchOperator {}

    /** {@code wildcard} and {@code regex}: a whole term matches one of the patterns. */
    record TermPattern(List<String> patterns, List<TextPath> paths, boolean regex, boolean allowAnalyzed)
            implements SearchOperator {}

    /** A query in Lucene's classic syntax. */
    record QueryString(String defaultPath, String query) implements SearchOperator {}

    /** The path has a point in the area. */
    record GeoWithin(String path, SearchArea area) implements SearchOperator {}

    /** The path has a number or date, which scores pivot / (pivot + its distance from the origin). */
    record Near(String path, BsonValue origin, double pivot) implements SearchOperator {}

    /** Like {@link Near}, for points. The pivot is in meters. */
    record NearPoint(String path, SearchArea.Point origin, double pivot) implements SearchOperator {}

    /** The path has one of the values, each of which has a {@link ValueKind}. */
    record In(String path, List<BsonValue> values) implements SearchOperator {}

    /** One value at the path satisfies all of the bounds, such as <code>{$gt: 1, $lte: 5}</code>. */
    record Range(String path, BsonDocument bounds) implements SearchOperator {
        public Intervals intervals() {
            return FilterBounds.of(FilterParser.parse(new BsonDocument("value", bounds)), FieldPath.of("value"), true)
                    .intervals();
        }
    }

    /** The path is present. */
    record Exists(String path) implements SearchOperator {}

    /** A Boolean combination. Only {@code must} and {@code should} add to the score. */
    record Compound(
            List<SearchOperator> must,
            List<SearchOperator> filter,
            List<SearchOperator> should,
            List<SearchOperator> mustNot,
            int minimumShouldMatch)
            implements SearchOperator {}

    /** Replaces the score by a constant, or multiplies it. */
    record Scored(SearchOperator operator, boolean constant, float value) implements SearchOperator {}

    static SearchOperator allOf(List<SearchOperator> all) {
        return all.size() == 1 ? all.getFirst() : new Compound(List.of(), all, List.of(), List.of(), 0);
    }

    static SearchOperator anyOf(List<SearchOperator> any) {
        return any.size() == 1 ? any.getFirst() : new Compound(List.of(), List.of(), any, List.of(), 1);
    }

    static SearchOperator noneOf(List<SearchOperator> none) {
        return new Compound(List.of(), List.of(), List.of(), none, 0);
    }

    /** Returns query conditions that every match satisfies. */
    default Stream<BsonDocument> impliedConditions() {
        return switch (this) {
            case In(var path, var values) ->
                Stream.of(new BsonDocument(path, new BsonDocument("$in", new BsonArray(values))));
            case Range(var path, var bounds) -> Stream.of(new BsonDocument(path, bounds));
            case Scored scored -> scored.operator().impliedConditions();
            case Compound compound ->
                Stream.concat(compound.must().stream(), compound.filter().stream())
                        .flatMap(SearchOperator::impliedConditions);
            default -> Stream.empty();
        };
    }
}
