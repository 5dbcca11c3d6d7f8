package io.ostraka.query.search;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.query.value.Values;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Parses the operators of {@code $search}. */
@NullMarked
final class OperatorParser {
    private static final List<String> OPERATORS = List.of(
            "autocomplete",
            "compound",
            "equals",
            "exists",
            "geoWithin",
            "in",
            "near",
            "phrase",
            "queryString",
            "range",
            "regex",
            "text",
            "wildcard");

    private OperatorParser() {}

    /** Parses the only operator among the fields of an object. */
    static SearchOperator parse(SearchOptions parent, String... otherFields) {
        SearchOperator operator = operator(parent, otherFields);
        if (boost(operator) > SearchOperator.MAX_BOOST) {
            throw parent.invalid("score", "values must not multiply to more than " + SearchOperator.MAX_BOOST);
        }
        return operator;
    }

    /** Returns the largest product of nested score values. */
    private static double boost(SearchOperator operator) {
        return switch (operator) {
            case SearchOperator.Scored scored -> Math.max(1, scored.value()) * boost(scored.operator());
            case SearchOperator.Compound all ->
                Stream.of(all.must(), all.filter(), all.should(), all.mustNot())
                        .flatMap(List::stream)
                        .mapToDouble(OperatorParser::boost)
                        .reduce(1, Math::max);
            default -> 1;
        };
    }

    private static SearchOperator operator(SearchOptions parent, String... otherFields) {
        List<String> named = parent.only(OPERATORS.toArray(String[]::new), otherFields).names().stream()
                .filter(OPERATORS::contains)
                .toList();
        if (named.size() != 1) {
            throw ErrorCode.BAD_VALUE.because(
                    "$search and each of its clauses need exactly one of: %s", String.join(", ", OPERATORS));
        }
        String name = named.getFirst();
        SearchOptions options = parent.object(name);
        SearchOperator operator = switch (name) {
            case "autocomplete" -> autocomplete(options.only("query", "path", "fuzzy", "tokenOrder", "score"));
            case "compound" ->
                compound(options.only("must", "mustNot", "should", "filter", "minimumShouldMatch", "score"));
            case "equals" -> in(options.only("path", "value", "score"), List.of(options.value("value")));
            case "exists" ->
                new SearchOperator.Exists(options.only("path", "score").string("path"));
            case "geoWithin" -> {
                SearchArea area = AreaOptions.area(options.only("path", "box", "circle", "geometry", "score"));
                yield constant(onAnyPath(options, path -> new SearchOperator.GeoWithin(path, area)));
            }
            case "in" -> in(options.only("path", "value", "score"), options.values("value"));
            case "near" -> near(options.only("path", "origin", "pivot", "score"));
            case "phrase" ->
                new SearchOperator.Phrase(
                        strings(options.only("query", "path", "slop", "synonyms", "score"), "query"),
                        textPaths(options),
                        options.integer("slop", 0, Integer.MAX_VALUE, 0),
                        synonyms(options));
            case "queryString" ->
                new SearchOperator.QueryString(
                        options.only("defaultPath", "query", "score").string("defaultPath"), options.string("query"));
            case "range" -> range(options.only("path", "gt", "gte", "lt", "lte", "score"));
            case "regex", "wildcard" ->
                constant(new SearchOperator.TermPattern(
                        strings(options.only("query", "path", "allowAnalyzedField", "score"), "query"),
                        textPaths(options),
                        name.equals("regex"),
                        options.flag("allowAnalyzedField")));
            default -> text(options.only("query", "path", "fuzzy", "matchCriteria", "synonyms", "score"));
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

    private static SearchOperator constant(SearchOperator operator) {
        return new SearchOperator.Scored(operator, true, 1);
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
        return compound.objects(name).stream().map(OperatorParser::operator).toList();
    }

    private static SearchOperator text(SearchOptions options) {
        if (options.has("fuzzy") && options.has("synonyms")) {
            throw options.invalid("fuzzy", "cannot be combined with synonyms");
        }
        return new SearchOperator.Text(
                strings(options, "query"),
                textPaths(options),
                fuzziness(options),
                options.choice("matchCriteria", options.has("synonyms") ? "all" : "any", List.of("any", "all"))
                        .equals("all"),
                synonyms(options));
    }

    private static SearchOperator autocomplete(SearchOptions options) {
        return new SearchOperator.Autocomplete(
                strings(options, "query"),
                options.string("path"),
                fuzziness(options),
                options.choice("tokenOrder", "any", List.of("any", "sequential"))
                        .equals("sequential"));
    }

    private static Optional<SearchOperator.Fuzziness> fuzziness(SearchOptions options) {
        return options.optional("fuzzy")
                .map(fuzzy -> new SearchOperator.Fuzziness(
                        fuzzy.only("maxEdits", "prefixLength", "maxExpansions").integer("maxEdits", 1, 2, 2),
                        fuzzy.integer("prefixLength", 0, 1000, 0),
                        fuzzy.integer("maxExpansions", 1, 1000, 50)));
    }

    private static Optional<String> synonyms(SearchOptions options) {
        return Optional.of("synonyms").filter(options::has).map(options::string);
    }

    static List<SearchOperator.TextPath> textPaths(SearchOptions options) {
        return nonEmpty(options, "path").stream()
                .map(path -> path.isDocument()
                        ? textPath(new SearchOptions("$search path", path))
                        : new SearchOperator.TextPath(options.asString("path", path), false, Optional.empty()))
                .toList();
    }

    private static SearchOperator.TextPath textPath(SearchOptions path) {
        return path.has("wildcard")
                ? new SearchOperator.TextPath(path.only("wildcard").string("wildcard"), true, Optional.empty())
                : new SearchOperator.TextPath(
                        path.only("value", "multi", "wildcard").string("value"),
                        false,
                        Optional.of("multi").filter(path::has).map(path::string));
    }

    private static SearchOperator in(SearchOptions options, List<BsonValue> values) {
        values.forEach(value -> checkValue(options, "value", value));
        return constant(onAnyPath(options, path -> new SearchOperator.In(path, values)));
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
        return constant(onAnyPath(options, path -> new SearchOperator.Range(path, bounds)));
    }

    private static SearchOperator near(SearchOptions options) {
        double pivot = options.weight("pivot");
        if (pivot == 0) {
            throw options.invalid("pivot", "must be greater than 0");
        }
        BsonValue origin = options.value("origin");
        if (origin.isDocument()) {
            SearchArea.Point point = AreaOptions.point(options, "origin");
            return onAnyPath(options, path -> new SearchOperator.NearPoint(path, point, pivot));
        }
        if (!origin.isDateTime() && !(Values.isNumber(origin) && Double.isFinite(Values.toDouble(origin)))) {
            throw options.invalid("origin", "must be a finite number, a date or a GeoJSON point");
        }
        return onAnyPath(options, path -> new SearchOperator.Near(path, origin, pivot));
    }

    private static SearchOperator onAnyPath(SearchOptions options, Function<String, SearchOperator> onPath) {
        return SearchOperator.anyOf(
                strings(options, "path").stream().map(onPath).toList());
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
