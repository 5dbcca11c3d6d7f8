package io.ostraka.query.window;

import static io.ostraka.core.error.ErrorCode.FAILED_TO_PARSE;
import static io.ostraka.core.error.ErrorCode.IDL_FAILED_TO_PARSE;
import static io.ostraka.core.error.ErrorCode.IDL_UNKNOWN_FIELD;
import static io.ostraka.core.error.ErrorCode.TYPE_MISMATCH;
import static io.ostraka.core.error.ErrorCode.location;
import static java.util.Objects.requireNonNull;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.path.FieldPath;
import io.ostraka.query.date.DateUnit;
import io.ostraka.query.expression.Expression;
import io.ostraka.query.expression.ExpressionParser;
import io.ostraka.query.expression.Variables;
import io.ostraka.query.projection.Projection;
import io.ostraka.query.sort.SortPattern;
import io.ostraka.query.stage.Stage;
import io.ostraka.query.value.Values;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonNull;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Parses {@code $densify} and {@code $fill}. */
@NullMarked
public final class GapParser {
    private GapParser() {}

    /** Parses {@code $fill}. Constant values become a separate streaming stage. */
    public static List<Stage> fill(BsonValue argument, Variables variables) {
        BsonDocument options =
                options("$fill", argument, Set.of("partitionBy", "partitionByFields", "sortBy", "output"), "output");
        BsonDocument output = document("$fill", options, "output");

        BsonDocument constants = new BsonDocument();
        Map<FieldPath, Stage.Fill.Method> methods = new LinkedHashMap<>();
        output.forEach((name, how) -> {
            if (!how.isDocument()) {
                throw location(6050200, "Each fill output specification must be an object with exactly one field");
            }
            BsonDocument one = options("$fill.output", how, Set.of("method", "value"));
            if (one.size() > 1) {
                throw location(6050203, "each field of $fill's output needs either 'method' or 'value', not both");
            }
            if (one.containsKey("value")) {
                BsonArray parts = new BsonArray(List.of(new BsonString("$" + name), one.get("value")));
                constants.put(name, new BsonDocument("$ifNull", parts));
            } else if (one.containsKey("method")) {
                methods.put(ExpressionParser.path(name), method(one.get("method")));
            }
        });
        List<Stage> stages = new ArrayList<>();

        Expression partition = partition(options, variables);
        if (!methods.isEmpty()) {
            BsonDocument sent = options.clone();
            BsonDocument left = output.clone();
            left.keySet().removeAll(constants.keySet());
            sent.put("output", left);
            stages.add(new Stage.Fill(partition, sort(options, methods), methods, sent));
        }
        if (!constants.isEmpty()) {
            stages.add(new Stage.Project(
                    "$addFields", Projection.parseAddFields("$addFields", constants, variables), constants));
        }
        return stages;
    }

    private static Stage.Fill.Method method(BsonValue name) {
        String text = name.isString() ? name.asString().getValue() : "";
        return switch (text) {
            case "linear" -> Stage.Fill.Method.LINEAR;
            case "locf" -> Stage.Fill.Method.LOCF;
            default ->
                throw location(
                        name.isString() ? 6050202 : 14,
                        "Method must be either 'locf' or 'linear', not %s",
                        Values.show(name));
        };
    }

    private static SortPattern sort(BsonDocument options, Map<FieldPath, Stage.Fill.Method> methods) {
        SortPattern by = options.get("sortBy", BsonNull.VALUE).isNull()
                ? SortPattern.NATURAL
                : SortPattern.parse(RawDocument.of(document("$fill", options, "sortBy")));
        if (methods.containsValue(Stage.Fill.Method.LINEAR) && by.parts().size() != 1) {
            throw location(605001, "'sortBy' of $fill must name one field for the method 'linear'");
        }
        return by;
    }

    private static Expression partition(BsonDocument options, Variables variables) {
        if (options.containsKey("partitionByFields")) {
            if (options.containsKey("partitionBy")) {
                throw location(
                        6050204, "Maximum one of 'partitionBy' and 'partitionByFields' can be specified in '$fill'");
            }
            return partitionKey(paths(options));
        }
        BsonValue by = options.get("partitionBy", BsonNull.VALUE);
        return variables.expression(by);
    }

    private static List<FieldPath> paths(BsonDocument options) {
        BsonValue fields = options.get("partitionByFields", new BsonArray());
        if (!fields.isArray() || !fields.asArray().stream().allMatch(BsonValue::isString)) {
            throw TYPE_MISMATCH.because("'partitionByFields' must be an array of strings");
        }
        List<FieldPath> paths = new ArrayList<>();
        fields.asArray()
                .forEach(path -> paths.add(ExpressionParser.path(path.asString().getValue())));
        return paths;
    }

    public static Stage densify(BsonValue argument) {
        BsonDocument options =
                options("$densify", argument, Set.of("field", "partitionByFields", "range"), "field", "range");
        BsonValue field = requireNonNull(options.get("field"));
        if (!field.isString()) {
            throw TYPE_MISMATCH.because("'field' of $densify must be a string");
        }
        BsonDocument range = options(
                "$densify.range",
                requireNonNull(options.get("range")).isNull()
                        ? new BsonDocument()
                        : document("$densify", options, "range"),
                Set.of("step", "unit", "bounds"),
                "step",
                "bounds");
        BsonValue step = requireNonNull(range.get("step"));
        if (!Values.isNumber(step)) {
            throw TYPE_MISMATCH.because("'step' of $densify must be a number, not %s", Values.typeName(step));
        }
        if (!(Values.toDouble(step) > 0)) {
            throw location(5733401, "the step parameter in a range statement must be a strictly positive numeric");
        }
        BsonValue unitName = range.get("unit", BsonNull.VALUE);
        if (!unitName.isNull() && !unitName.isString()) {
            throw TYPE_MISMATCH.because("'unit' of $densify must be a string, not %s", Values.typeName(unitName));
        }
        Optional<DateUnit> unit = unitName.isNull()
                ? Optional.empty()
                : Optional.of(DateUnit.of(unitName.asString().getValue()));
        if (unit.isPresent() && !Values.isWhole(step)) {
            throw location(6586400, "$densify requires an integer step when a unit is specified");
        }
        FieldPath path = ExpressionParser.path(field.asString().getValue());
        return new Stage.Densify(
                path, paths(options), step, unit, bounds(requireNonNull(range.get("bounds")), unit), options);
    }

    private static Stage.Densify.Bounds bounds(BsonValue bounds, Optional<DateUnit> unit) {
        if (bounds.isString()) {
            return switch (bounds.asString().getValue()) {
                case "full" -> new Stage.Densify.Full();
                case "partition" -> new Stage.Densify.OfPartition();
                default -> throw location(5946802, "bounds must be 'full', 'partition', or two values");
            };
        }
        if (!bounds.isArray() || bounds.asArray().size() != 2) {
            throw location(
                    bounds.isArray() ? 5733403 : 5733404,
                    "bounds must be 'full', 'partition', or an array of two values");
        }
        BsonValue from = bounds.asArray().get(0);
        BsonValue to = bounds.asArray().get(1);
        boolean numbers = Values.isNumber(from) && Values.isNumber(to) && unit.isEmpty();
        boolean dates = from.isDateTime() && to.isDateTime() && unit.isPresent();

        if (io.ostraka.core.bson.ValueOrder.ORDER.compare(from, to) > 0) {
            throw location(5733402, "the lower bound must be less than or equal to the upper bound");
        }
        if (!numbers && !dates) {
            int code = 5946800;
            if (Values.isNumber(from)) {
                code = unit.isPresent() ? 5733409 : 5733406;
            } else if (from.isDateTime()) {
                code = to.isDateTime() ? 5733410 : 5733405;
            }
            throw location(code, "bounds must be two numbers, or two dates with a unit");
        }
        return new Stage.Densify.Between(from, to);
    }

    private static BsonDocument document(String stage, BsonDocument options, String name) {
        if (!options.isDocument(name)) {
            throw TYPE_MISMATCH.because("BSON field '%s.%s' must be an object", stage, name);
        }
        return options.getDocument(name);
    }

    private static BsonDocument options(String stage, BsonValue argument, Set<String> known, String... required) {
        if (!argument.isDocument()) {
            throw FAILED_TO_PARSE.because(
                    "The %s stage specification must be an object, found %s", stage, Values.typeName(argument));
        }
        for (String name : argument.asDocument().keySet()) {
            if (!known.contains(name)) {
                throw IDL_UNKNOWN_FIELD.because("BSON field '%s.%s' is an unknown field.", stage, name);
            }
        }
        for (String name : required) {
            if (!argument.asDocument().containsKey(name)) {
                throw IDL_FAILED_TO_PARSE.because("BSON field '%s.%s' is missing but a required field", stage, name);
            }
        }
        return argument.asDocument();
    }

    /** The partition key of {@code partitionByFields}, which keeps a missing field apart from null. */
    static Expression partitionKey(List<FieldPath> fields) {
        return new Expression.ObjectOf(fields.stream()
                .map(path -> new Expression.Entry(path.text(), new Expression.Field(path)))
                .toList());
    }
}
