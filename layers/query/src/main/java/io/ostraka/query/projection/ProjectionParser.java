package io.ostraka.query.projection;

import static io.ostraka.core.error.ErrorCode.EXCLUSION_IN_INCLUSION;
import static io.ostraka.core.error.ErrorCode.INCLUSION_IN_EXCLUSION;
import static io.ostraka.core.error.ErrorCode.PATH_COLLISION;
import static io.ostraka.core.error.ErrorCode.PATH_COLLISION_AT;
import static io.ostraka.core.error.ErrorCode.POSITIONAL_BESIDE_ELEM_MATCH;
import static io.ostraka.core.error.ErrorCode.POSITIONAL_IN_EXCLUSION;
import static io.ostraka.core.error.ErrorCode.PROJECTION_EMPTY;
import static io.ostraka.core.error.ErrorCode.PROJECTION_WITHOUT_FIELDS;
import static io.ostraka.core.error.ErrorCode.SEVERAL_POSITIONALS;
import static io.ostraka.core.error.ErrorCode.SLICE_INVALID;
import static io.ostraka.core.error.ErrorCode.UNKNOWN_IN_PROJECTION;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.path.FieldPath;
import io.ostraka.core.time.Cancellation;
import io.ostraka.query.expression.ExpressionParser;
import io.ostraka.query.expression.Variables;
import io.ostraka.query.filter.FilterParser;
import io.ostraka.query.projection.Projection.Branch;
import io.ostraka.query.projection.Projection.Mode;
import io.ostraka.query.projection.Projection.Node;
import io.ostraka.query.run.Metadata;
import io.ostraka.query.value.Values;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.bson.BsonDocument;
import org.bson.BsonValue;

/** Reads projections of finds and of stages. */
final class ProjectionParser {
    private final boolean find;
    private final boolean adding;
    private final Variables variables;
    private final Map<String, Object> tree = new LinkedHashMap<>();

    /** The current path. All levels share it, so that a long name is not copied for each. */
    private final StringBuilder currentPath = new StringBuilder();

    private Mode mode;
    private boolean sliced;
    private int positionals;
    private int elementMatches;

    private ProjectionParser(boolean find, boolean adding, Variables variables) {
        this.variables = variables;
        this.find = find;
        this.adding = adding;
    }

    static Projection find(BsonDocument document, Variables variables) {
        variables.reserveUses(document);
        return read(document, true, variables);
    }

    static Projection stage(BsonDocument document, Variables variables) {
        if (document.isEmpty()) {
            throw PROJECTION_WITHOUT_FIELDS.because(
                    "Invalid $project :: caused by :: projection specification must have at least one field");
        }
        return read(document, false, variables);
    }

    static Projection addFields(String stage, BsonDocument document, Variables variables) {

        ProjectionParser parser = new ProjectionParser(false, true, variables);
        parser.mode = Mode.EXCLUSION;
        try {
            document.forEach(parser::field);
        } catch (CommandException e) {
            throw ErrorCode.location(e.number(), "Invalid %s :: caused by :: %s", stage, e.getMessage());
        }
        return new Projection(Mode.EXCLUSION, branch(parser.tree), document);
    }

    private static Projection read(BsonDocument document, boolean find, Variables variables) {
        ProjectionParser parser = new ProjectionParser(find, false, variables);
        document.forEach((name, value) -> parser.field(name, value));
        if (parser.mode == null) {
            boolean idKept = parser.tree.get("_id") instanceof Projection.Keep;
            parser.mode = idKept || (parser.elementMatches > 0 && !parser.sliced) ? Mode.INCLUSION : Mode.EXCLUSION;
        }
        if (parser.mode == Mode.INCLUSION) {
            if (!parser.tree.containsKey("_id")) {
                Map<String, Object> withId = new LinkedHashMap<>();
                withId.put("_id", new Projection.Keep());
                withId.putAll(parser.tree);
                return new Projection(Mode.INCLUSION, branch(withId), document);
            }
            if (parser.tree.get("_id") instanceof Projection.Drop) {
                parser.tree.remove("_id");
            }
        } else if (parser.tree.get("_id") instanceof Projection.Keep) {
            parser.tree.remove("_id");
        }
        return new Projection(parser.mode, branch(parser.tree), document);
    }

    @SuppressWarnings("unchecked")
    private static Branch branch(Map<String, Object> tree) {
        Map<String, Node> fields = new LinkedHashMap<>();
        tree.forEach((name, node) ->
                fields.put(name, node instanceof Map<?, ?> below ? branch((Map<String, Object>) below) : (Node) node));
        return new Branch(fields);
    }

    private void field(String name, BsonValue value) {
        int outer = currentPath.length();
        currentPath.append(name).append('.');
        boolean positional = find && currentPath.indexOf(".$.", outer - 1) >= 0;
        if (!positional
                && value instanceof BsonDocument nested
                && !nested.isEmpty()
                && !isOperator(nested.getFirstKey())) {
            nested.forEach(this::field);
        } else {
            leaf(outer == 0 ? name : currentPath.substring(0, currentPath.length() - 1), value);
        }
        currentPath.setLength(outer);
    }

    /** As in MongoDB, a projection can name the fields of a DBRef, but {@code $set} takes them for operators. */
    private boolean isOperator(String name) {
        return adding ? name.startsWith("$") : FieldPath.isReserved(name);
    }

    private void leaf(String name, BsonValue value) {
        Cancellation.checkBefore(name.length());
        if (find && name.contains(".$.")) {
            throw ErrorCode.location(31394, "Positional projection may only be used at the end of a path: %s", name);
        }
        if (find && name.endsWith(".$")) {
            if (!value.isBoolean() && !Values.isNumber(value)) {
                throw ErrorCode.location(
                        value.isDocument() ? 31271 : 31308,
                        "positional projection cannot be used with a literal or an expression");
            }
            if (!Values.isTrue(value)) {
                throw POSITIONAL_IN_EXCLUSION.because("positional projection cannot be used with exclusion");
            }
            decide(Mode.INCLUSION, name);
            chooses(name, true);
            put(name.substring(0, name.length() - 2), new Projection.Positional());
            return;
        }
        if (value.isDocument()) {
            document(name, value.asDocument());
            return;
        }
        boolean flag = !adding && (value.isBoolean() || Values.isNumber(value));
        if (!flag) {
            computed(name, value);
        } else {
            boolean kept = Values.isTrue(value);
            put(name, kept ? new Projection.Keep() : new Projection.Drop());
            if (!name.equals("_id")) {
                decide(kept ? Mode.INCLUSION : Mode.EXCLUSION, name);
            }
        }
    }

    private void document(String name, BsonDocument value) {
        if (value.isEmpty()) {
            if (adding) {
                computed(name, value);
                return;
            }
            throw PROJECTION_EMPTY.because(
                    "An empty sub-projection is not a valid value. Found empty object at path '%s'", name);
        }
        String first = value.getFirstKey();
        if (find && first.equals("$slice") && isFindSlice(value.get(first))) {
            sliced = true;
            put(name, slice(value.get(first)));
            return;
        }
        if (find && first.equals("$elemMatch")) {
            if (!value.get(first).isDocument()) {
                throw ErrorCode.location(31274, "elemMatch: Invalid argument, object required");
            }
            if (name.contains(".")) {
                throw ErrorCode.location(31275, "Cannot use $elemMatch projection on a nested field");
            }
            chooses(name, false);
            put(name, new Projection.FirstMatch(FilterParser.parse(new BsonDocument(name, value), variables)));
            return;
        }
        if (find && first.equals("$meta")) {
            put(name, new Projection.Computed(variables.expression(value))); // beside what is kept or left out
            return;
        }
        if (adding && value.size() > 1) {
            throw ErrorCode.location(
                    40181,
                    "an expression specification must contain exactly one field, the name of the expression. Found %d fields in %s",
                    value.size(),
                    Values.show(value));
        }
        if (!adding && !ExpressionParser.knows(first)) {
            throw UNKNOWN_IN_PROJECTION.because("Unknown expression %s", first);
        }
        computed(name, value);
    }

    /** One positional projection is all there may be, or several {@code $elemMatch}. */
    private void chooses(String name, boolean positional) {
        if (positional && positionals > 0) {
            throw SEVERAL_POSITIONALS.because("Cannot specify more than one positional projection per query: %s", name);
        }
        positionals += positional ? 1 : 0;
        elementMatches += positional ? 0 : 1;
        if (positionals > 0 && elementMatches > 0) {
            throw POSITIONAL_BESIDE_ELEM_MATCH.because("Cannot specify positional operator and $elemMatch: %s", name);
        }
    }

    private void computed(String name, BsonValue value) {
        if (!adding && mode == Mode.EXCLUSION) {
            throw value.isDocument()
                    ? ErrorCode.location(31252, "Cannot use expression other than $meta in exclusion projection")
                    : ErrorCode.location(
                            31310,
                            "Cannot use an expression %s: %s in an exclusion projection",
                            name,
                            Values.show(value));
        }
        if (!adding) {
            decide(Mode.INCLUSION, name);
        }
        put(name, new Projection.Computed(variables.expression(value)));
    }

    /** In a find, {@code $slice} with a number or two is the old form; with an expression it is the function. */
    private static boolean isFindSlice(BsonValue value) {
        return Values.isNumber(value)
                || value.isArray() && value.asArray().stream().allMatch(Values::isNumber)
                || !value.isArray();
    }

    private static Projection.Slice slice(BsonValue value) {
        if (Values.isNumber(value)) {
            int count = clamp(value);
            return count < 0 ? new Projection.Slice(count, Integer.MAX_VALUE) : new Projection.Slice(0, count);
        }
        List<BsonValue> parts = value.isArray() ? value.asArray().getValues() : List.of();
        if (parts.size() != 2) {
            throw SLICE_INVALID.because(
                    "Invalid $slice syntax. The given syntax did not match the find() syntax: a number or an array of two");
        }
        int limit = clamp(parts.get(1));
        if (limit <= 0) {
            throw ErrorCode.location(28724, "Invalid $slice syntax. The limit must be positive, not %d", limit);
        }
        return new Projection.Slice(clamp(parts.get(0)), limit);
    }

    private static int clamp(BsonValue number) {
        return (int) Math.max(-Integer.MAX_VALUE, Math.min(Integer.MAX_VALUE, Values.toLong(number)));
    }

    private void decide(Mode wanted, String name) {
        if (mode == null) {
            mode = wanted;

        } else if (mode != wanted) {
            if (wanted == Mode.INCLUSION) {
                throw (name.endsWith(".$") ? POSITIONAL_IN_EXCLUSION : INCLUSION_IN_EXCLUSION)
                        .because("Cannot do inclusion on field %s in exclusion projection", name);
            }
            throw EXCLUSION_IN_INCLUSION.because("Cannot do exclusion on field %s in inclusion projection", name);
        }
    }

    @SuppressWarnings("unchecked")
    private void put(String name, Node node) {
        FieldPath path = Metadata.isField(name)
                ? FieldPath.of(name)
                : adding ? ExpressionParser.path(name) : ExpressionParser.projectedPath(name);
        Map<String, Object> level = tree;
        for (int i = 0; i < path.length() - 1; i++) {
            Object below = level.computeIfAbsent(path.part(i), _ -> new LinkedHashMap<String, Object>());
            if (!(below instanceof Map<?, ?>)) {
                throw ErrorCode.location(
                        adding ? 40176 : PATH_COLLISION_AT.number(),
                        "Path collision at %s remaining portion %s",
                        path.text(),
                        path.from(i + 1).text());
            }
            level = (Map<String, Object>) below;
        }
        if (level.putIfAbsent(path.last(), node) != null) {
            throw ErrorCode.location(adding ? 40176 : PATH_COLLISION.number(), "Path collision at %s", path.text());
        }
    }
}
