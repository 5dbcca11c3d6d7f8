package io.ostraka.query.search;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.query.value.Values;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Parses {@code $search}. */
@NullMarked
final class TextSearchParser {
    private static final List<String> OPERATORS =
            List.of("compound", "equals", "exists", "in", "phrase", "range", "text");

    /** Keeps scores finite. */
    private static final double MAX_BOOST = 1e30;

    private TextSearchParser() {}

    static SearchQuery parse(SearchOptions stage) {
        stage.requireOff("returnStoredSource");
        stage.requireOff("scoreDetails");
        SearchOperator operator = operator(stage, "index", "returnStoredSource", "scoreDetails");
        if (boost(operator) > MAX_BOOST) {
            throw stage.invalid("score", "values must not multiply to more than " + MAX_BOOST);
        }
        BsonArray conditions = new BsonArray(operator.impliedConditions()
                .filter(condition -> !condition.getFirstKey().startsWith("$"))
                .toList());
        return new SearchQuery.ByText(
                stage.has("index") ? stage.string("index") : "default",
                operator,
                conditions.isEmpty() ? new BsonDocument() : new BsonDocument("$and", conditions));
    }

    /** Returns the largest product of nested score values. */
    private static double boost(SearchOperator operator) {
        return switch (operator) {
            case SearchOperator.Scored scored -> Math.max(1, scored.value()) * boost(scored.operator());
            case SearchOperator.Compound all ->
                Stream.of(all.must(), all.filter(), all.should(), all.mustNot())
                        .flatMap(List::stream)
                        .mapToDouble(TextSearchParser::boost)
                        .reduce(1, Math::max);
            default -> 1;
        };
    }

    private static SearchOperator operator(SearchOptions parent, String... otherFields) {
        List<String> named =
                parent
                        .only(Stream.concat(OPERATORS.stream(), Stream.of(otherFields))
                                .toArray(String[]::new))
                        .names()
                        .stream()
                        .filter(OPERATORS::contains)
                        .toList();
        if (named.size() != 1) {
            throw ErrorCode.BAD_VALUE.because(
                    "$search and each of its clauses need exactly one of: %s", String.join(", ", OPERATORS));
        }
        SearchOptions options = parent.object(named.getFirst());
        SearchOperator operator = switch (named.getFirst()) {
            case "compound" ->
                compound(options.only("must", "mustNot", "should", "filter", "minimumShouldMatch", "score"));
            case "equals" -> in(options.only("path", "value", "score"), List.of(options.value("value")));
            case "exists" ->
                new SearchOperator.Exists(options.only("path", "score").string("path"));
            case "in" -> in(options.only("path", "value", "score"), options.values("value"));
            case "phrase" ->
                new SearchOperator.Phrase(
                        strings(options.only("query", "path", "slop", "score"), "query"),
                        textPaths(options),
                        options.integer("slop", 0, Integer.MAX_VALUE, 0));
            case "range" -> range(options.only("path", "gt", "gte", "lt", "lte", "score"));
            default -> text(options.only("query", "path", "fuzzy", "matchCriteria", "score"));
        };
        return options.has("score") ? scored(operator, options) : operator;
    }

    private static SearchOperator scored(SearchOperator operator, SearchOptions options) {
        SearchOptions score = options.object("score").only("boost", "constant");
        boolean constant = score.has("constant");
        if (constant == score.has("boost")) {
            throw options.invalid("score", "needs either 'boost' or 'constant'");
        }
        return new SearchOperator.Scored(operator, constant, (float)
                score.object(constant ? "constant" : "boost").only("value").weight("value"));
    }

    private static SearchOperator compound(SearchOptions options) {
        if (Stream.of("must", "mustNot", "should", "filter")
                .allMatch(name -> options.objects(name).isEmpty())) {
            throw options.invalid("must", "or another clause is required");
        }
        List<SearchOperator> should = clauses(options, "should");
        return new SearchOperator.Compound(
                clauses(options, "must"),
                clauses(options, "filter"),
                should,
                clauses(options, "mustNot"),
                options.integer("minimumShouldMatch", 0, should.size(), 0));
    }

    private static List<SearchOperator> clauses(SearchOptions compound, String name) {
        return compound.objects(name).stream().map(TextSearchParser::operator).toList();
    }

    private static SearchOperator text(SearchOptions options) {
        Optional<SearchOperator.Fuzziness> fuzzy = Optional.of("fuzzy")
                .filter(options::has)
                .map(name -> options.object(name).only("maxEdits", "prefixLength", "maxExpansions"))
                .map(given -> new SearchOperator.Fuzziness(
                        given.integer("maxEdits", 1, 2, 2),
                        given.integer("prefixLength", 0, 1000, 0),
                        given.integer("maxExpansions", 1, 1000, 50)));
        return new SearchOperator.Text(
                strings(options, "query"),
                textPaths(options),
                fuzzy,
                options.choice("matchCriteria", "any", List.of("any", "all")).equals("all"));
    }

    private static List<SearchOperator.TextPath> textPaths(SearchOptions options) {
        return nonEmpty(options, "path").stream()
                .map(path -> path.isDocument()
                        ? new SearchOperator.TextPath(
                                new SearchOptions("$search path", path)
                                        .only("wildcard")
                                        .string("wildcard"),
                                true)
                        : new SearchOperator.TextPath(options.asString("path", path), false))
                .toList();
    }

    private static SearchOperator in(SearchOptions options, List<BsonValue> values) {
        values.forEach(value -> checkValue(options, "value", value));
        return onAnyPath(options, path -> new SearchOperator.In(path, values));
    }

    private static SearchOperator range(SearchOptions options) {
        BsonDocument bounds = new BsonDocument();
        for (String bound : List.of("gt", "gte", "lt", "lte")) {
            if (options.has(bound)) {
                checkValue(options, bound, options.value(bound));
                bounds.put("$" + bound, options.value(bound));
            }
        }
        if (bounds.values().stream().map(ValueKind::of).distinct().count() != 1) {
            throw options.invalid("gt", "or gte, lt or lte is required, and all bounds must have the same type");
        }
        return onAnyPath(options, path -> new SearchOperator.Range(path, bounds));
    }

    private static SearchOperator onAnyPath(SearchOptions options, Function<String, SearchOperator> onPath) {
        return new SearchOperator.Scored(
                SearchOperator.anyOf(
                        strings(options, "path").stream().map(onPath).toList()),
                true,
                1);
    }

    static void checkValue(SearchOptions options, String name, BsonValue value) {
        if (ValueKind.of(value).isEmpty()) {
            throw options.invalid(
                    name,
                    "supports strings, numbers, dates, booleans, ObjectIds, UUIDs and null, not "
                            + Values.typeName(value));
        }
    }

    private static List<String> strings(SearchOptions options, String name) {
        return nonEmpty(options, name).stream()
                .map(each -> options.asString(name, each))
                .toList();
    }

    private static List<BsonValue> nonEmpty(SearchOptions options, String name) {
        if (options.values(name).isEmpty()) {
            throw options.invalid(name, "must not be empty");
        }
        return options.values(name);
    }
}
