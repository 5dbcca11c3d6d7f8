package io.ostraka.query.search;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.error.CommandException;
import io.ostraka.query.filter.FilterParser;
import io.ostraka.query.value.Values;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.bson.BsonDocument;
import org.bson.BsonNull;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Parses {@code $vectorSearch}. */
@NullMarked
record VectorSearchParser(SearchOptions stage) {
    private static final int MAX_CANDIDATES = 10_000;

    static SearchQuery parse(SearchOptions options) {
        SearchOptions stage = options.only(
                "index", "path", "queryVector", "numCandidates", "limit", "filter", "exact", "returnStoredSource");
        stage.requireOff("returnStoredSource");
        float[] vector = Vectors.decode(RawCursor.of(stage.value("queryVector")));
        if (vector == null) {
            throw stage.invalid(
                    "queryVector",
                    "must be an array or BSON vector of up to " + Vectors.MAX_DIMENSIONS + " finite numbers");
        }
        boolean exact = stage.flag("exact");
        if (exact && stage.has("numCandidates")) {
            throw stage.invalid("numCandidates", "cannot be combined with 'exact'");
        }
        int limit = stage.integer("limit", 1, exact ? Integer.MAX_VALUE : MAX_CANDIDATES);
        if (!((stage.has("filter") ? stage.value("filter") : new BsonDocument()) instanceof BsonDocument filter)) {
            throw stage.invalid("filter", "must be an object");
        }
        var _ = FilterParser.parse(filter); // Checks the types that the translation relies on.
        return new SearchQuery.ByVector(
                stage.string("index"),
                stage.string("path"),
                vector,
                Vectors.isInt8(stage.value("queryVector")),
                limit,
                exact ? limit : stage.integer("numCandidates", limit, MAX_CANDIDATES),
                exact,
                filter.isEmpty() ? Optional.empty() : Optional.of(new VectorSearchParser(stage).filter(filter)),
                filter);
    }

    private SearchOperator filter(BsonValue filter) {
        List<SearchOperator> all = new ArrayList<>();
        filter.asDocument()
                .forEach((name, value) -> all.add(
                        switch (name) {
                            case "$and" -> SearchOperator.allOf(filters(value));
                            case "$or" -> SearchOperator.anyOf(filters(value));
                            case "$nor" -> SearchOperator.noneOf(filters(value));
                            default -> field(name, value);
                        }));
        return SearchOperator.allOf(all);
    }

    private List<SearchOperator> filters(BsonValue array) {
        return array.asArray().stream().map(this::filter).toList();
    }

    private SearchOperator field(String path, BsonValue condition) {
        if (path.startsWith("$")) {
            throw unsupported(path);
        }
        if (condition instanceof BsonDocument operators
                && !operators.isEmpty()
                && operators.getFirstKey().startsWith("$")) {
            return SearchOperator.allOf(operators.entrySet().stream()
                    .map(each -> operator(path, each.getKey(), each.getValue()))
                    .toList());
        }
        return in(path, List.of(condition));
    }

    private SearchOperator operator(String path, String name, BsonValue operand) {
        return switch (name) {
            case "$eq" -> in(path, List.of(operand));
            case "$ne" -> not(in(path, List.of(operand)));
            case "$in" -> in(path, operand.asArray());
            case "$nin" -> not(in(path, operand.asArray()));
            case "$not" -> not(field(path, operand));
            case "$exists" ->
                Values.isTrue(operand) ? new SearchOperator.Exists(path) : not(new SearchOperator.Exists(path));
            case "$gt", "$gte", "$lt", "$lte" -> {
                OperatorParser.checkValue(stage, "filter", operand);
                if (operand.isNull() || operand.isBinary()) {
                    throw unsupported(name + ": " + Values.typeName(operand));
                }
                yield new SearchOperator.Range(path, new BsonDocument(name, operand));
            }
            default -> throw unsupported(name);
        };
    }

    /** As in a query, null also matches a missing field. */
    private SearchOperator in(String path, List<BsonValue> values) {
        values.forEach(value -> OperatorParser.checkValue(stage, "filter", value));
        SearchOperator in = new SearchOperator.In(path, values);
        return values.contains(BsonNull.VALUE)
                ? SearchOperator.anyOf(List.of(in, not(new SearchOperator.Exists(path))))
                : in;
    }

    private static SearchOperator not(SearchOperator operator) {
        return SearchOperator.noneOf(List.of(operator));
    }

    private CommandException unsupported(String operator) {
        return stage.invalid("filter", "does not support '" + operator + "'. Use a later $match.");
    }
}
