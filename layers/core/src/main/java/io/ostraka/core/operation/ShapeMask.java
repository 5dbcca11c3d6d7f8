package io.ostraka.core.operation;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.TypeNames;
import java.util.EnumMap;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import org.bson.BsonString;
import org.bson.BsonType;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Copies a query with its constants replaced by their types, and keeps its names and options. The query need not be valid. Single use. */
@NullMarked
final class ShapeMask {
    private static final RawCursor NUMBER = RawCursor.of(new BsonString("?number"));
    private static final RawCursor ARRAY = RawCursor.of(new BsonString("?array<>"));
    private static final Map<BsonType, RawCursor> TYPES = new EnumMap<>(BsonType.class);

    static {
        for (BsonType type : BsonType.values()) {
            TYPES.put(type, RawCursor.of(new BsonString("?" + TypeNames.of(type))));
        }
    }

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

    private final RawBuilder shape;

    /** Each method appends one element to {@code shape}, under the name of the element that it masks. */
    ShapeMask(RawBuilder shape) {
        this.shape = shape;
    }

    /** Masks a field of a command or of a stage that takes options. */
    void part(String name, RawCursor value) {
        switch (name) {
            case "filter", "query", "q", "restrictSearchWithMatch", "skip", "limit", "min", "max", "let" ->
                filter(value);
            case "pipeline", "whenMatched" -> pipeline(value);
            case "projection" -> projection(value);
            case "sort", "sortBy", "collation", "from", "into", "on", "partitionByFields" -> keep(value);
            case "startWith", "default" -> expression(value);
            default -> {
                if (value.type() == BsonType.STRING || value.type() == BsonType.BOOLEAN) {
                    keep(value);
                } else {
                    expression(value);
                }
            }
        }
    }

    private void filter(RawCursor value) {
        if (!holdsDocuments(value)) {
            type(value);
            return;
        }
        for (RawCursor child = open(value); child.next(); ) {
            if (child.nameEquals("$expr")) {
                expression(child);
            } else if (child.nameEquals("$in") || child.nameEquals("$nin")) {
                type(child);
            } else {
                filter(child);
            }
        }
        shape.close();
    }

    private void pipeline(RawCursor value) {
        children(value, (mask, stage) -> mask.children(stage, ShapeMask::stage));
    }

    private void stage(RawCursor stage) {
        switch (stage.name()) {
            case "$match", "$limit", "$skip" -> filter(stage);
            case "$documents" -> {
                if (stage.isArray()) {
                    type(stage);
                } else {
                    expression(stage);
                }
            }
            case "$project" -> projection(stage);
            case "$facet" -> children(stage, ShapeMask::pipeline);
            case "$addFields", "$set", "$group" -> children(stage, ShapeMask::expression);
            case "$replaceWith", "$redact", "$sortByCount" -> expression(stage);
            case "$search", "$searchMeta" -> search(stage, SEARCH_STAGE_NAMES);
            case "$sort", "$unset", "$out" -> keep(stage);
            default -> children(stage, ShapeMask::option);
        }
    }

    private void option(RawCursor option) {
        // The variables of a stage are expressions over the document, unlike those of a command.
        if (option.nameEquals("let")) {
            expression(option);
        } else {
            part(option.name(), option);
        }
    }

    private void projection(RawCursor value) {
        if (value.isNumber() || value.type() == BsonType.BOOLEAN) {
            keep(value);
        } else if (!value.isDocument()) {
            expression(value);
        } else {
            for (RawCursor child = open(value); child.next(); ) {
                if (child.nameEquals("$elemMatch")) {
                    filter(child);
                } else if (child.name().startsWith("$")) {
                    expression(child);
                } else {
                    projection(child);
                }
            }
            shape.close();
        }
    }

    private void expression(RawCursor value) {
        var _ = maskExpression(value);
    }

    /** Returns whether the whole expression was replaced by a type. */
    private boolean maskExpression(RawCursor value) {
        if (value.nameEquals("$literal")) {
            type(value);
            return true;
        }
        if (value.isArray()) {
            return maskList(value);
        }
        if (value.isDocument()) {
            String operator = value.name();
            for (RawCursor child = open(value); child.next(); ) {
                if (isNaming(operator, child.name())) {
                    keep(child);
                } else {
                    expression(child);
                }
            }
            shape.close();
            return false;
        }
        boolean isName = value.type() == BsonType.STRING
                && (value.string().startsWith("$") || value.nameEquals("$meta") || value.nameEquals("$getField"));
        if (isName) {
            keep(value);
        } else {
            type(value);
        }
        return !isName;
    }

    /** A list of constants is one constant, whatever its length. */
    private boolean maskList(RawCursor array) {
        int start = shape.size();
        boolean constant = true;
        for (RawCursor element = open(array); element.next(); ) {
            constant &= maskExpression(element);
        }
        shape.close();
        if (constant) {
            shape.truncate(start);
            type(array);
        }
        return constant;
    }

    private static boolean isNaming(String operator, String argument) {
        return SCRIPT_OPERATORS.contains(operator)
                ? SCRIPT_ARGUMENTS.contains(argument)
                : NAMING_ARGUMENTS.getOrDefault(argument, Set.of()).contains(operator);
    }

    private void search(RawCursor value, Set<String> names) {
        if (!holdsDocuments(value)) {
            type(value);
            return;
        }
        for (RawCursor child = open(value); child.next(); ) {
            switch (child.name()) {
                // The fields of these have the user's names, which can equal those of options.
                case "value", "query", "like", "origin", "geometry", "boundaries", "gt", "gte", "lt", "lte" ->
                    filter(child);
                case "facets" -> children(child, (mask, facet) -> mask.search(facet, SEARCH_OPERATOR_NAMES));
                default -> {
                    if (names.contains(child.name())) {
                        keep(child);
                    } else {
                        search(child, SEARCH_OPERATOR_NAMES);
                    }
                }
            }
        }
        shape.close();
    }

    static boolean isMasked(BsonValue value) {
        return value instanceof BsonString text && text.getValue().startsWith("?");
    }

    private void type(RawCursor value) {
        shape.value(
                value, value.isNumber() ? NUMBER : value.isArray() ? ARRAY : TYPES.getOrDefault(value.type(), NUMBER));
    }

    private void keep(RawCursor value) {
        shape.element(value);
    }

    /** Opens the copy of a document or an array, and returns a cursor on the original's elements. */
    private RawCursor open(RawCursor container) {
        shape.openLike(container);
        return container.document().cursor();
    }

    /** Whether a value is a document, or a list of one or more documents. */
    private static boolean holdsDocuments(RawCursor value) {
        if (!value.isArray()) {
            return value.isDocument();
        }
        for (RawCursor element = value.document().cursor(); element.next(); ) {
            if (!element.isDocument()) {
                return false;
            }
        }
        return !value.document().isEmpty();
    }

    /** Masks the elements of a document or array, and keeps any other value. */
    private void children(RawCursor container, BiConsumer<ShapeMask, RawCursor> mask) {
        if (!container.isDocument() && !container.isArray()) {
            keep(container);
            return;
        }
        for (RawCursor child = open(container); child.next(); ) {
            mask.accept(this, child);
        }
        shape.close();
    }
}
