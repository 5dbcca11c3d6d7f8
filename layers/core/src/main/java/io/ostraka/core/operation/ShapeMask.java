package io.ostraka.core.operation;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.TypeNames;
import java.util.Arrays;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonType;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Replaces the constants of a query by their types, and keeps its names and options. The query need not be valid. */
@NullMarked
final class ShapeMask {
    private static final BsonString NUMBER = new BsonString("?number");
    private static final BsonString ARRAY = new BsonString("?array<>");
    private static final Map<BsonType, BsonString> TYPES = Arrays.stream(BsonType.values())
            .collect(Collectors.toMap(type -> type, type -> new BsonString("?" + TypeNames.of(type))));

    /** The arguments that hold a name or an order, and their operators. For other operators, these are fields of a document. */
    private static final Map<String, Set<String>> NAMING_ARGUMENTS = Map.of(
            "as", Set.of("$map", "$filter", "$reduce"),
            "field", Set.of("$getField", "$setField", "$unsetField"),
            "sortBy", Set.of("$sortArray", "$top", "$topN", "$bottom", "$bottomN"),
            "method", Set.of("$median", "$percentile"));

    private static final Set<String> SCRIPT_OPERATORS = Set.of("$function", "$accumulator");
    private static final Set<String> SCRIPT_ARGUMENTS =
            Set.of("lang", "body", "init", "accumulate", "merge", "finalize");

    private static final Set<String> SEARCH_STAGE_NAMES = Set.of("index", "sort");
    private static final Set<String> SEARCH_OPERATOR_NAMES = Set.of("path", "defaultPath");

    private ShapeMask() {}

    /** Masks a field of a command or of a stage that takes options. */
    static BsonValue part(String name, RawCursor value) {
        return switch (name) {
            case "filter", "query", "q", "restrictSearchWithMatch", "skip", "limit", "min", "max", "let" ->
                filter(value);
            case "pipeline", "whenMatched" -> pipeline(value);
            case "projection" -> projection(value);
            case "sort", "sortBy", "collation", "from", "into", "on", "partitionByFields" -> value.value();
            case "startWith", "default" -> expression(value);
            default ->
                value.type() == BsonType.STRING || value.type() == BsonType.BOOLEAN ? value.value() : expression(value);
        };
    }

    private static BsonValue filter(RawCursor value) {
        if (!value.isDocument() && !(value.isArray() && isListOfDocuments(value))) {
            return type(value);
        }
        return children(value, child -> switch (child.name()) {
            case "$expr" -> expression(child);
            case "$in", "$nin" -> type(child);
            default -> filter(child);
        });
    }

    private static BsonValue pipeline(RawCursor value) {
        return children(value, stage -> children(stage, ShapeMask::stage));
    }

    private static BsonValue stage(RawCursor stage) {
        return switch (stage.name()) {
            case "$match", "$limit", "$skip" -> filter(stage);
            case "$documents" -> stage.isArray() ? ARRAY : expression(stage);
            case "$project" -> projection(stage);
            case "$facet" -> children(stage, ShapeMask::pipeline);
            case "$addFields", "$set", "$group" -> children(stage, ShapeMask::expression);
            case "$replaceWith", "$redact", "$sortByCount" -> expression(stage);
            case "$search", "$searchMeta" -> search(stage, SEARCH_STAGE_NAMES);
            case "$sort", "$unset", "$out" -> stage.value();
            // The variables of a stage are expressions over the document, unlike those of a command.
            default ->
                children(stage, option -> option.nameEquals("let") ? expression(option) : part(option.name(), option));
        };
    }

    private static BsonValue projection(RawCursor value) {
        if (!value.isDocument()) {
            return value.isNumber() || value.type() == BsonType.BOOLEAN ? value.value() : expression(value);
        }
        return children(value, child -> {
            if (child.nameEquals("$elemMatch")) {
                return filter(child);
            }
            return child.name().startsWith("$") ? expression(child) : projection(child);
        });
    }

    private static BsonValue expression(RawCursor value) {
        if (value.nameEquals("$literal")) {
            return type(value);
        }
        if (value.isArray()) {
            // A list of constants is one constant, whatever its length.
            BsonValue elements = children(value, ShapeMask::expression);
            return elements.asArray().stream().allMatch(ShapeMask::isMasked) ? ARRAY : elements;
        }
        if (value.isDocument()) {
            String operator = value.name();
            return children(value, child -> isNaming(operator, child.name()) ? child.value() : expression(child));
        }
        boolean isName = value.type() == BsonType.STRING
                && (value.string().startsWith("$") || value.nameEquals("$meta") || value.nameEquals("$getField"));
        return isName ? value.value() : type(value);
    }

    private static boolean isNaming(String operator, String argument) {
        return SCRIPT_OPERATORS.contains(operator)
                ? SCRIPT_ARGUMENTS.contains(argument)
                : NAMING_ARGUMENTS.getOrDefault(argument, Set.of()).contains(operator);
    }

    private static BsonValue search(RawCursor value, Set<String> names) {
        if (!value.isDocument() && !(value.isArray() && isListOfDocuments(value))) {
            return type(value);
        }
        return children(value, child -> switch (child.name()) {
            // The fields of these have the user's names, which can equal those of options.
            case "value", "query", "like", "origin", "geometry", "boundaries", "gt", "gte", "lt", "lte" ->
                filter(child);
            case "facets" -> children(child, facet -> search(facet, SEARCH_OPERATOR_NAMES));
            default -> names.contains(child.name()) ? child.value() : search(child, SEARCH_OPERATOR_NAMES);
        });
    }

    static boolean isMasked(BsonValue value) {
        return value instanceof BsonString text && text.getValue().startsWith("?");
    }

    private static BsonValue type(RawCursor value) {
        return value.isNumber() ? NUMBER : value.isArray() ? ARRAY : TYPES.getOrDefault(value.type(), NUMBER);
    }

    private static boolean isListOfDocuments(RawCursor array) {
        for (RawCursor element = array.document().cursor(); element.next(); ) {
            if (!element.isDocument()) {
                return false;
            }
        }
        return !array.document().isEmpty();
    }

    /** Masks the elements of a document or array, and keeps any other value. */
    private static BsonValue children(RawCursor container, Function<RawCursor, BsonValue> mask) {
        if (!container.isDocument() && !container.isArray()) {
            return container.value();
        }
        BsonValue masked = container.isArray() ? new BsonArray() : new BsonDocument();
        for (RawCursor child = container.document().cursor(); child.next(); ) {
            if (masked instanceof BsonArray elements) {
                elements.add(mask.apply(child));
            } else {
                masked.asDocument().put(child.name(), mask.apply(child));
            }
        }
        return masked;
    }
}
