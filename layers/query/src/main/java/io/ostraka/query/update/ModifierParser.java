package io.ostraka.query.update;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;
import static io.ostraka.core.error.ErrorCode.FAILED_TO_PARSE;
import static io.ostraka.core.error.ErrorCode.TYPE_MISMATCH;

import io.ostraka.core.path.FieldPath;
import io.ostraka.core.script.Scripts;
import io.ostraka.query.filter.FilterParser;
import io.ostraka.query.filter.ValueTest;
import io.ostraka.query.filter.ValueTestParser;
import io.ostraka.query.value.Values;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import org.bson.BsonDocument;
import org.bson.BsonValue;

/** The table of update operators, each with how what stands behind a field is read. */
final class ModifierParser {
    /** The field the element stands in while {@link Modifier.PullMatching} asks its filter. */
    static final String ELEMENT = "";

    @FunctionalInterface
    interface Reader {
        Modifier read(String path, BsonValue argument);
    }

    /** What may stand beside the values of a {@code $push}, sorted. */
    static final List<String> PUSH_CLAUSES = List.of("$each", "$position", "$slice", "$sort");

    static final Map<String, Reader> TABLE = Collections.unmodifiableMap(new TreeMap<>(Map.ofEntries(
            Map.entry("$addToSet", ModifierParser::addToSet),
            Map.entry("$bit", ModifierParser::bit),
            Map.entry("$currentDate", ModifierParser::currentDate),
            Map.entry("$inc", (path, amount) -> new Modifier.Add(number("increment", path, amount))),
            Map.entry("$max", (_, value) -> new Modifier.Extreme(value, true)),
            Map.entry("$min", (_, value) -> new Modifier.Extreme(value, false)),
            Map.entry("$mul", (path, factor) -> new Modifier.Multiply(number("multiply", path, factor))),
            Map.entry("$pop", ModifierParser::pop),
            Map.entry("$pull", (_, condition) -> pull(condition)),
            Map.entry("$pullAll", ModifierParser::pullAll),
            Map.entry("$push", ModifierParser::push),
            Map.entry("$rename", ModifierParser::rename),
            Map.entry("$set", (_, value) -> new Modifier.Set(value, false)),
            Map.entry("$setOnInsert", (_, value) -> new Modifier.Set(value, true)),
            Map.entry("$unset", (_, _) -> new Modifier.Unset()))));

    private ModifierParser() {}

    private static BsonValue number(String verb, String path, BsonValue value) {
        if (!Values.isNumber(value)) {
            throw TYPE_MISMATCH.because(
                    "Cannot %s with non-numeric argument: {%s: %s}", verb, path, Values.show(value));
        }
        return value;
    }

    private static Modifier rename(String path, BsonValue to) {
        if (!to.isString()) {
            throw BAD_VALUE.because("The 'to' field for $rename must be a string: %s: %s", path, Values.show(to));
        }
        FieldPath target = FieldPath.of(to.asString().getValue());
        if (target.hasEmptyPart()) {
            throw io.ostraka.core.error.ErrorCode.EMPTY_FIELD_NAME.because(
                    "The update path '%s' contains an empty field name, which is not allowed.", target);
        }
        for (int i = 0; i < target.length(); i++) {
            if (UpdatePath.isPositional(target.part(i))) {
                throw BAD_VALUE.because("The destination field for $rename may not be dynamic: %s", target);
            }
        }
        if (target.text().equals(path)) {
            throw BAD_VALUE.because("The source and target field for $rename must differ: %s: \"%s\"", path, target);
        }
        if (target.isPrefixOf(FieldPath.of(path)) || FieldPath.of(path).isPrefixOf(target)) {
            throw BAD_VALUE.because(
                    "The source and target field for $rename must not be on the same path: %s: \"%s\"", path, target);
        }
        if (target.text().indexOf(0) >= 0) {
            throw BAD_VALUE.because("The 'to' field for $rename cannot contain an embedded null byte");
        }
        return new Modifier.Rename(target.text());
    }

    private static Modifier pop(String path, BsonValue side) {
        if (!Values.isNumber(side) || Math.abs(Values.toDouble(side)) != 1) {
            throw FAILED_TO_PARSE.because("$pop expects 1 or -1, found: %s", Values.show(side));
        }
        return new Modifier.Pop(Values.toDouble(side) < 0);
    }

    private static Modifier currentDate(String path, BsonValue type) {
        if (type.isBoolean()) {
            return new Modifier.CurrentDate(false);
        }
        if (type.isDocument()
                && type.asDocument().size() == 1
                && type.asDocument().get("$type") instanceof org.bson.BsonString name
                && Set.of("date", "timestamp").contains(name.getValue())) {
            return new Modifier.CurrentDate(name.getValue().equals("timestamp"));
        }
        throw BAD_VALUE.because(
                "%s is not valid type for $currentDate. Please use a boolean ('true') or a $type expression ({$type:"
                        + " 'timestamp/date'}).",
                Values.typeName(type));
    }

    private static Modifier bit(String path, BsonValue argument) {
        List<Modifier.BitStep> steps = new ArrayList<>();
        if (argument.isDocument()) {
            argument.asDocument().forEach((name, operand) -> {
                if (Set.of("and", "or", "xor").contains(name) && (operand.isInt32() || operand.isInt64())) {
                    var operation = Modifier.BitOperation.valueOf(name.toUpperCase(java.util.Locale.ROOT));
                    steps.add(new Modifier.BitStep(operation, operand));
                }
            });
        }
        if (steps.isEmpty() || steps.size() < argument.asDocument().size()) {
            throw BAD_VALUE.because(
                    "The $bit modifier takes a document of 'and', 'or' and 'xor' with 32 or 64 bit integers, not {%s: %s}",
                    path, Values.show(argument));
        }
        return new Modifier.Bit(steps);
    }

    private static List<BsonValue> each(String operator, BsonValue value) {
        if (!value.isArray()) {
            throw (operator.equals("$push") ? BAD_VALUE : TYPE_MISMATCH)
                    .because(
                            "The argument to $each in %s must be an array but it was of type %s",
                            operator, Values.typeName(value));
        }
        return value.asArray().getValues();
    }

    private static Modifier addToSet(String path, BsonValue argument) {
        if (argument instanceof BsonDocument fields
                && !fields.isEmpty()
                && fields.getFirstKey().equals("$each")) {
            if (fields.size() > 1) {
                throw BAD_VALUE.because("Found unexpected fields after $each in $addToSet: %s", Values.show(argument));
            }
            return new Modifier.AddToSet(each("$addToSet", argument.asDocument().get("$each")));
        }
        return new Modifier.AddToSet(List.of(argument));
    }

    private static Modifier push(String path, BsonValue argument) {
        if (!argument.isDocument() || !argument.asDocument().containsKey("$each")) {
            return new Modifier.Push(List.of(argument), OptionalLong.empty(), OptionalLong.empty(), Optional.empty());
        }
        BsonDocument document = argument.asDocument();
        if (document.keySet().size() < document.size()) {
            throw BAD_VALUE.because("A clause of $push may be given only once: %s", Values.show(document));
        }
        for (String clause : document.keySet()) {
            if (!PUSH_CLAUSES.contains(clause)) {
                throw BAD_VALUE.because("Unrecognized clause in $push: %s", clause);
            }
        }
        return new Modifier.Push(
                each("$push", document.get("$each")),
                whole("$position", document),
                whole("$slice", document),
                Optional.ofNullable(document.get("$sort")).map(ModifierParser::ordering));
    }

    private static OptionalLong whole(String clause, BsonDocument document) {
        BsonValue value = document.get(clause);
        if (value == null) {
            return OptionalLong.empty();
        }
        if (!Values.isNumber(value) || !Values.isWhole(value)) {
            throw BAD_VALUE.because(
                    "The value for %s must be an integer value but was given type: %s", clause, Values.typeName(value));
        }
        return OptionalLong.of(Values.toLong(value));
    }

    private static BsonValue ordering(BsonValue sort) {
        if (Values.isNumber(sort) && Math.abs(Values.toDouble(sort)) == 1) {
            return sort;
        }
        if (sort.isDocument() && !sort.asDocument().isEmpty()) {

            sort.asDocument().forEach((name, direction) -> {
                FieldPath path = FieldPath.of(name);
                if (path.hasEmptyPart() || !Values.isNumber(direction) || Math.abs(Values.toDouble(direction)) != 1) {
                    throw BAD_VALUE.because("The $sort field '%s' must be a path with a value of either 1 or -1", name);
                }
            });
            return sort;
        }
        throw BAD_VALUE.because(
                "The $sort is invalid: use 1/-1 to sort the whole element, or {field:1/-1} to sort embedded fields");
    }

    private static Modifier pull(BsonValue condition) {
        if (condition.isDocument()
                && Scripts.forbid("$pull", () -> ValueTestParser.anyElement(condition.asDocument()))
                        instanceof ValueTest.ElementMatches(var filter)) {
            return new Modifier.PullMatching(filter, true);
        }
        if (condition.isDocument() || condition.isRegularExpression()) {
            return new Modifier.PullMatching(FilterParser.parse(new BsonDocument(ELEMENT, condition)), false);
        }
        return new Modifier.PullValue(condition);
    }

    private static Modifier pullAll(String path, BsonValue argument) {
        if (!argument.isArray()) {
            throw BAD_VALUE.because(
                    "$pullAll requires an array argument but was given a %s", Values.typeName(argument));
        }
        return new Modifier.PullAll(argument.asArray().getValues());
    }
}
