package io.ostraka.query.expression;

import static io.ostraka.core.error.ErrorCode.BSON_OBJECT_TOO_LARGE;
import static io.ostraka.core.error.ErrorCode.FILTER_LIMIT_INVALID;
import static io.ostraka.core.error.ErrorCode.FILTER_LIMIT_NOT_POSITIVE;
import static io.ostraka.core.error.ErrorCode.NEEDS_ARRAY_FILTER;
import static io.ostraka.core.error.ErrorCode.NEEDS_ARRAY_MAP;
import static io.ostraka.core.error.ErrorCode.NEEDS_ARRAY_REDUCE;
import static io.ostraka.core.error.ErrorCode.SWITCH_NO_BRANCH;

import io.ostraka.core.bson.CompactValues;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.path.FieldPath;
import io.ostraka.core.script.Scripts;
import io.ostraka.query.run.OperatorMemory;
import io.ostraka.query.value.ValueSize;
import io.ostraka.query.value.Values;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonNull;
import org.bson.BsonValue;

/** Evaluates expressions on a scope. What has no value is {@link Values#MISSING}. */
public final class Evaluator {
    /** Functions whose operands after the first null are not evaluated. */
    private static final Set<String> STOP_AT_NULL = Set.of("$add", "$multiply", "$concat", "$concatArrays");

    /** Decoding a field of a document up to this size needs no memory reservation. */
    private static final int SMALL_DOCUMENT_BYTES = 4 << 10;

    private static final int MAX_SCANNED_VARIABLES = 8;

    private final EvaluationMemory memory;

    private Evaluator(EvaluationMemory memory) {
        this.memory = memory;
    }

    public static BsonValue evaluate(Expression expression, Scope scope) {
        if (expression instanceof Expression.Literal(var constant)) {
            return constant;
        }
        if (expression instanceof Expression.Field(var path) && scope.root().size() <= SMALL_DOCUMENT_BYTES) {
            return field(scope.root(), path, 0);
        }
        try (EvaluationMemory memory = new EvaluationMemory(scope.context())) {
            return new Evaluator(memory).value(expression, scope);
        }
    }

    /** Appends the result as a field, unless it is missing. The memory for the growing document is reserved meanwhile. */
    public static void appendTo(RawBuilder document, String name, Expression expression, Scope scope) {
        try (EvaluationMemory memory = new EvaluationMemory(scope.context())) {
            BsonValue value = new Evaluator(memory).value(expression, scope);
            if (Values.isMissing(value)) {
                return;
            }
            long bytes = memory.mark() < OperatorMemory.STEP_BYTES
                    ? 0
                    : new ValueSize("An expression").add(value).bytes();
            memory.holdTotal(memory.mark() + OperatorMemory.ENCODING_COPIES * bytes + 2L * document.size());
            if (document.put(name, value).size() > ValueSize.MAX_BYTES) {
                throw BSON_OBJECT_TOO_LARGE.because(
                        "The computed field '%s' makes the document larger than %d bytes", name, ValueSize.MAX_BYTES);
            }
        }
    }

    private BsonValue value(Expression expression, Scope scope) {
        long mark = memory.mark();
        return switch (expression) {
            case Expression.Literal(var value) -> value;
            case Expression.Meta(var metadata) -> {
                BsonValue told = scope.top().metadata().get(metadata.field());
                yield told == null ? Values.MISSING : told;
            }
            case Expression.Field(var path) -> decode(scope.root(), path);
            case Expression.Variable variable -> variable(variable, scope);
            case Expression.ObjectOf object -> memory.keep(mark, "An object expression", object(object, scope));
            case Expression.ArrayOf array -> memory.keep(mark, "An array expression", array(array, scope));
            case Expression.Call call -> memory.keep(mark, call.function().name(), call(call, scope));
            case Expression.All(var parts) ->
                Values.of(parts.stream().allMatch(part -> Values.isTrue(value(part, scope))));
            case Expression.Any(var parts) ->
                Values.of(parts.stream().anyMatch(part -> Values.isTrue(value(part, scope))));
            case Expression.FirstPresent present -> firstPresent(present, scope);
            case Expression.Conditional(var test, var then, var otherwise) ->
                value(Values.isTrue(value(test, scope)) ? then : otherwise, scope);
            case Expression.Switch branches -> branch(branches, scope);
            case Expression.Let(var variables, var in) -> value(in, bind(variables, scope));
            case Expression.MapEach each -> map(each, scope);
            case Expression.FilterEach each -> filter(each, scope);
            case Expression.Reduce reduce -> reduce(reduce, scope);
            case Expression.ScriptCall call -> memory.keep(mark, "$function", callScript(call, scope));
            case Expression.Where(var script) -> Values.of(Scripts.sandbox().test(script, scope.root()));
            case Expression.Emit(var script) ->
                memory.keep(mark, "mapReduce", Scripts.sandbox().map(script, scope.root()));
        };
    }

    private BsonValue callScript(Expression.ScriptCall call, Scope scope) {
        if (!(value(call.arguments(), scope) instanceof BsonArray arguments)) {
            throw ErrorCode.location(31266, "The args field must be of type array");
        }
        return Scripts.sandbox().call(call.script(), arguments);
    }

    private Scope bind(List<Expression.Entry> variables, Scope scope) {
        memory.addWork(variables.size());
        if (variables.size() > MAX_SCANNED_VARIABLES) {
            Map<String, BsonValue> values = HashMap.newHashMap(variables.size());
            variables.forEach(variable -> values.put(variable.name(), value(variable.value(), scope)));
            return scope.with(values);
        }
        Scope inner = scope;
        for (Expression.Entry variable : variables) {
            inner = inner.with(variable.name(), value(variable.value(), scope));
        }
        return inner;
    }

    /** Evaluates on a document without variables. */
    public static boolean isTrue(Expression expression, Scope scope) {
        return Values.isTrue(evaluate(expression, scope));
    }

    /** The value at a path, read from raw bytes. Arrays on the way give an array of what their documents have. */
    static BsonValue field(RawDocument document, FieldPath path, int part) {
        RawCursor found = document.find(path.part(part));
        if (found == null) {
            return Values.MISSING;
        }
        if (part == path.length() - 1) {
            return CompactValues.decode(found);
        }
        if (found.isDocument()) {
            return field(found.document(), path, part + 1);
        }
        return found.isArray() ? fieldOfAll(found.document(), path, part + 1) : Values.MISSING;
    }

    private static BsonArray fieldOfAll(RawDocument array, FieldPath path, int part) {
        BsonArray all = new BsonArray();
        RawCursor element = array.cursor();
        while (element.next()) {
            BsonValue value = Values.MISSING;
            if (element.isDocument()) {
                value = field(element.document(), path, part);
            }
            if (!Values.isMissing(value)) {
                all.add(value);
            }
        }
        return all;
    }

    /** The same on a decoded value. */
    static BsonValue field(BsonValue value, FieldPath path, int part) {
        if (part == path.length()) {
            return value;
        }
        if (value.isDocument()) {
            BsonValue next = value.asDocument().get(path.part(part));
            return next == null ? Values.MISSING : field(next, path, part + 1);
        }
        if (!value.isArray()) {
            return Values.MISSING;
        }
        BsonArray all = new BsonArray();
        for (BsonValue element : value.asArray()) {
            BsonValue found = element.isDocument() ? field(element, path, part) : Values.MISSING;
            if (!Values.isMissing(found)) {
                all.add(found);
            }
        }
        return all;
    }

    private BsonValue decode(RawDocument document, FieldPath path) {
        memory.beforeDecoding(document, path);
        return field(document, path, 0);
    }

    private BsonValue variable(Expression.Variable variable, Scope scope) {
        if (variable.path().isEmpty()) {
            if (variable.name().equals("ROOT") || variable.name().equals("CURRENT")) {
                memory.beforeDecoding(scope.top());
            }
            return scope.variable(variable.name());
        }
        FieldPath path = variable.path().get();
        return switch (variable.name()) {
            case "ROOT" -> decode(scope.top(), path);
            default -> field(scope.variable(variable.name()), path, 0);
        };
    }

    private BsonValue object(Expression.ObjectOf object, Scope scope) {
        BsonDocument document = new BsonDocument();
        for (Expression.Entry field : object.fields()) {
            BsonValue value = value(field.value(), scope);
            if (!Values.isMissing(value)) {
                document.put(field.name(), value);
            }
        }
        return document;
    }

    private BsonValue array(Expression.ArrayOf array, Scope scope) {
        BsonArray values = new BsonArray();
        for (Expression item : array.items()) {
            BsonValue value = value(item, scope);
            values.add(Values.isMissing(value) ? BsonNull.VALUE : value);
        }
        return values;
    }

    private BsonValue call(Expression.Call call, Scope scope) {
        BsonValue[] arguments = new BsonValue[call.arguments().size()];
        for (int i = 0; i < arguments.length; i++) {
            Expression argument = call.arguments().get(i);
            arguments[i] = argument instanceof Expression.Literal(var constant)
                    ? constant
                    : argument instanceof Expression.Field(var path)
                            ? decode(scope.root(), path)
                            : value(argument, scope);
            if (i + 1 < arguments.length
                    && !Function.isOmitted(arguments[i])
                    && Values.isNullish(arguments[i])
                    && STOP_AT_NULL.contains(call.function().name())) {
                arguments = Arrays.copyOf(arguments, i + 1);
            }
        }
        memory.beforeCalling(call.function().name(), arguments);
        return call.function().body().apply(arguments, scope.context());
    }

    private BsonValue firstPresent(Expression.FirstPresent present, Scope scope) {
        BsonValue value = BsonNull.VALUE;
        for (Expression part : present.parts()) {
            value = value(part, scope);
            if (!Values.isNullish(value)) {
                return value;
            }
        }
        return value;
    }

    private BsonValue branch(Expression.Switch branches, Scope scope) {
        for (Expression.Branch branch : branches.branches()) {
            if (Values.isTrue(value(branch.test(), scope))) {
                return value(branch.then(), scope);
            }
        }
        return value(
                branches.otherwise()
                        .orElseThrow(() -> SWITCH_NO_BRANCH.because(
                                "$switch could not find a matching branch for an input, and no default was"
                                        + " specified.")),
                scope);
    }

    private BsonValue map(Expression.MapEach each, Scope scope) {
        BsonValue input = value(each.input(), scope);
        if (Values.isNullish(input)) {
            return BsonNull.VALUE;
        }
        if (!input.isArray()) {
            throw NEEDS_ARRAY_MAP.because("input to $map must be an array not %s", Values.typeName(input));
        }
        long mark = memory.mark();
        ValueSize size = new ValueSize("$map");
        BsonArray mapped = new BsonArray();
        for (BsonValue element : input.asArray()) {
            BsonValue value = value(each.in(), scope.with(each.as(), element));
            memory.holdTotal(mark + size.add(value).heapBytes());
            memory.addWork(1);
            mapped.add(Values.isMissing(value) ? BsonNull.VALUE : value);
        }
        return mapped;
    }

    private BsonValue filter(Expression.FilterEach each, Scope scope) {
        BsonValue input = value(each.input(), scope);
        if (Values.isNullish(input)) {
            return BsonNull.VALUE;
        }
        if (!input.isArray()) {
            throw NEEDS_ARRAY_FILTER.because("input to $filter must be an array not %s", Values.typeName(input));
        }
        long limit = Long.MAX_VALUE;
        if (each.limit().isPresent() && !input.asArray().isEmpty()) {
            BsonValue value = value(each.limit().get(), scope);
            if (!Values.isNullish(value)) {
                if (!Values.isNumber(value) || !Values.isWhole(value)) {
                    throw FILTER_LIMIT_INVALID.because(
                            "$filter: limit must be an integer, found %s", Values.show(value));
                }
                if (Values.toLong(value) <= 0) {
                    throw FILTER_LIMIT_NOT_POSITIVE.because(
                            "$filter: limit must be greater than 0, found %s", Values.show(value));
                }
                limit = Values.toLong(value);
            }
        }
        long mark = memory.mark();
        BsonArray kept = new BsonArray();
        for (BsonValue element : input.asArray()) {
            if (kept.size() >= limit) {
                break;
            }
            if (Values.isTrue(value(each.test(), scope.with(each.as(), element)))) {
                kept.add(element);
            }
            memory.holdTotal(mark + (long) Long.BYTES * kept.size());
            memory.addWork(1);
        }
        return kept;
    }

    @SuppressWarnings("ReferenceEquality")
    private BsonValue reduce(Expression.Reduce reduce, Scope scope) {
        BsonValue input = value(reduce.input(), scope);
        if (Values.isNullish(input)) {
            return BsonNull.VALUE;
        }
        if (!input.isArray()) {
            throw NEEDS_ARRAY_REDUCE.because(
                    "$reduce requires that 'input' be an array, found: %s", Values.show(input));
        }
        long mark = memory.mark();
        BsonValue value = value(reduce.initial(), scope);
        long retained = memory.mark();
        for (BsonValue element : input.asArray()) {
            BsonValue next = value(reduce.in(), scope.with("this", element).with("value", value));
            // An unchanged value is not measured again.
            if (next != value) {
                value = memory.keep(mark, "$reduce", next);
                retained = memory.mark();
            }
            memory.holdTotal(retained);
            memory.addWork(1);
        }
        return value;
    }
}
