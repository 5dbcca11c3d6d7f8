package io.ostraka.query.expression;

import static io.ostraka.core.error.ErrorCode.SWITCH_NO_BRANCH;
import static io.ostraka.core.error.ErrorCode.UNDEFINED_VARIABLE;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.path.FieldPath;
import io.ostraka.core.script.Script;
import io.ostraka.core.script.Scripts;
import io.ostraka.core.time.Cancellation;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.run.Slots;
import io.ostraka.query.value.Values;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.bson.BsonArray;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.BsonNull;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Turns an expression into steps, and resolves each field and variable to a slot. Not thread-safe. */
@NullMarked
final class ExpressionCompiler {
    /** Functions whose operands after the first null are not evaluated. */
    private static final Set<String> STOP_AT_NULL = Set.of("$add", "$multiply", "$concat", "$concatArrays");

    /** A prepared expression. */
    @FunctionalInterface
    interface Step {
        BsonValue value(Evaluation run);
    }

    private final Slots slots;
    private final RunContext context;

    /** The slots of the variables that each enclosing operator binds, innermost first. */
    private final Deque<Map<String, Integer>> scopes = new ArrayDeque<>();

    private int variablesInUse;
    private int variableSlots;

    ExpressionCompiler(Slots slots, RunContext context) {
        this.slots = slots;
        this.context = context;
    }

    int variableSlots() {
        return variableSlots;
    }

    Step compile(Expression expression) {
        return switch (expression) {
            case Expression.Literal(var value) -> _ -> value;
            case Expression.Field(var path) -> {
                int slot = slots.of(path.first());
                yield below(run -> run.read(run.current, slot), path, 1);
            }
            case Expression.Meta(var metadata) ->
                run -> Objects.requireNonNullElse(run.top.metadata().get(metadata.field()), Values.MISSING);
            case Expression.Variable variable -> variable(variable);
            case Expression.ObjectOf(var fields) -> object(fields);
            case Expression.ArrayOf(var items) -> array(compileAll(items));
            case Expression.Call call -> call(call.function(), call.arguments());
            case Expression.All(var parts) -> until(false, compileAll(parts));
            case Expression.Any(var parts) -> until(true, compileAll(parts));
            case Expression.FirstPresent(var parts) -> firstPresent(compileAll(parts));
            case Expression.Conditional(var test, var then, var otherwise) ->
                select(List.of(new Expression.Branch(test, then)), Optional.of(otherwise));
            case Expression.Switch(var branches, var otherwise) -> select(branches, otherwise);
            case Expression.Let let -> let(let);
            case Expression.MapEach each ->
                ArrayLoops.map(compile(each.input()), variablesInUse, binding(each.in(), List.of(each.as())));
            case Expression.FilterEach each ->
                ArrayLoops.filter(
                        compile(each.input()),
                        compile(each.limit().orElse(new Expression.Literal(BsonNull.VALUE))),
                        variablesInUse,
                        binding(each.test(), List.of(each.as())));
            case Expression.Reduce(var input, var initial, var in) ->
                ArrayLoops.reduce(
                        compile(input), compile(initial), variablesInUse, binding(in, List.of("this", "value")));
            case Expression.ScriptCall(var script, var arguments) -> script(script, compile(arguments));
            case Expression.Where(var script) ->
                run -> Values.of(Scripts.sandbox().test(script, run.current.encode()));
            case Expression.Emit(var script) ->
                run -> run.keep(run.mark(), "mapReduce", Scripts.sandbox().map(script, run.current.encode()));
        };
    }

    private Step[] compileAll(List<Expression> expressions) {
        Cancellation.checkBefore(expressions.size());
        Step[] steps = new Step[expressions.size()];
        for (int i = 0; i < steps.length; i++) {
            steps[i] = compile(expressions.get(i));
        }
        return steps;
    }

    /** Compiles an expression that sees further variables, which take the next free slots. */
    private Step binding(Expression body, List<String> names) {
        Map<String, Integer> scope = new HashMap<>();
        names.forEach(name -> scope.put(name, variablesInUse++));
        variableSlots = Math.max(variableSlots, variablesInUse);
        scopes.push(scope);
        Step step = compile(body);
        scopes.pop();
        variablesInUse -= names.size();
        return step;
    }

    private Step let(Expression.Let let) {
        int first = variablesInUse;
        // A variable within one value must not overwrite the values before it.
        variablesInUse += let.variables().size();
        Step[] values =
                compileAll(let.variables().stream().map(Expression.Entry::value).toList());
        variablesInUse = first;
        Step body = binding(
                let.in(), let.variables().stream().map(Expression.Entry::name).toList());
        return run -> {
            run.addWork(values.length);
            for (int i = 0; i < values.length; i++) {
                run.variables[first + i] = values[i].value(run);
            }
            return body.value(run);
        };
    }

    private Step variable(Expression.Variable variable) {
        FieldPath path = variable.path().orElse(null);
        if (path != null && variable.name().equals("ROOT")) {
            int slot = slots.of(path.first());
            return below(run -> run.read(run.top, slot), path, 1);
        }
        return path == null ? variable(variable.name()) : below(variable(variable.name()), path, 0);
    }

    private Step variable(String name) {
        for (Map<String, Integer> scope : scopes) {
            if (scope.containsKey(name)) {
                int slot = scope.get(name);
                return run -> run.variables[slot];
            }
        }
        return switch (name) {
            case "CURRENT" -> run -> run.current.whole();
            case "ROOT" -> run -> run.top.whole();
            case "NOW" -> _ -> new BsonDateTime(context.nowMillis());
            case "CLUSTER_TIME" -> _ -> context.clusterTime();
            case "REMOVE" -> _ -> Values.MISSING;
            case "USER_ROLES" -> _ -> context.userRoles().get();
            default -> throw UNDEFINED_VARIABLE.because("Use of undefined variable: %s", name);
        };
    }

    private static Step below(Step start, FieldPath path, int part) {
        return part == path.length() ? start : run -> field(start.value(run), path, part, run);
    }

    /** Returns the value at the rest of a path. An array on the way gives an array of what its documents have. */
    static BsonValue field(BsonValue value, FieldPath path, int part, @Nullable EvaluationMemory memory) {
        if (part == path.length()) {
            return value;
        }
        if (value instanceof BsonDocument document) {
            BsonValue next = document.get(path.part(part));
            return next == null ? Values.MISSING : field(next, path, part + 1, memory);
        }
        if (!(value instanceof BsonArray array)) {
            return Values.MISSING;
        }
        BsonArray all = new BsonArray();
        for (BsonValue element : array) {
            BsonValue found = element instanceof BsonDocument ? field(element, path, part, memory) : Values.MISSING;
            if (!Values.isMissing(found)) {
                all.add(found);
            }
            if (memory != null) {
                memory.addElement(found);
            }
        }
        return all;
    }

    private Step object(List<Expression.Entry> fields) {
        Step[] values = compileAll(fields.stream().map(Expression.Entry::value).toList());
        // Room for fields that turn out to be missing would not be charged.
        int capacity = Math.min(2 * values.length, 16);
        return run -> {
            long mark = run.mark();
            BsonDocument document = new BsonDocument(capacity);
            for (int i = 0; i < values.length; i++) {
                BsonValue value = values[i].value(run);
                if (!Values.isMissing(value)) {
                    document.put(fields.get(i).name(), value);
                }
            }
            return run.keep(mark, "An object expression", document);
        };
    }

    private static Step array(Step[] items) {
        return run -> {
            long mark = run.mark();
            BsonArray values = new BsonArray(items.length);
            for (Step item : items) {
                BsonValue value = item.value(run);
                values.add(Values.isMissing(value) ? BsonNull.VALUE : value);
            }
            return run.keep(mark, "An array expression", values);
        };
    }

    private Step call(Function function, List<Expression> arguments) {
        if (function.name().equals("$getField")
                && arguments.getFirst() instanceof Expression.Literal(BsonString name)
                && arguments.getLast() instanceof Expression.Variable(var input, var path)
                && path.isEmpty()
                && (input.equals("ROOT") || input.equals("CURRENT"))
                && scopes.stream().noneMatch(scope -> scope.containsKey(input))) {
            // Reading one field of the row does not need its whole document.
            int slot = slots.of(name.getValue());
            return input.equals("ROOT") ? run -> run.read(run.top, slot) : run -> run.read(run.current, slot);
        }
        Step[] operands = compileAll(arguments);
        for (int i = 0; i < operands.length && ConstantArray.SEARCHING.contains(function.name()); i++) {
            if (arguments.get(i) instanceof Expression.Literal(BsonArray values)) {
                BsonArray constant = new ConstantArray(values, context.collation());
                operands[i] = _ -> constant;
            }
        }
        Function.Body body = function.body().prepare();
        boolean stopsAtNull = STOP_AT_NULL.contains(function.name());
        return run -> {
            long mark = run.mark();
            BsonValue[] values = new BsonValue[operands.length];
            for (int i = 0; i < values.length; i++) {
                values[i] = operands[i].value(run);
                if (stopsAtNull && i + 1 < values.length && Values.isNullish(values[i])) {
                    values = Arrays.copyOf(values, i + 1);
                }
            }
            run.beforeCalling(function.name(), values);
            return run.keep(mark, function.name(), body.apply(values, context));
        };
    }

    /** Evaluates no further than the first part whose truth is {@code last}. */
    private static Step until(boolean last, Step[] parts) {
        return run -> {
            for (Step part : parts) {
                if (Values.isTrue(part.value(run)) == last) {
                    return Values.of(last);
                }
            }
            return Values.of(!last);
        };
    }

    private static Step firstPresent(Step[] parts) {
        return run -> {
            BsonValue value = BsonNull.VALUE;
            for (int i = 0; i < parts.length && Values.isNullish(value); i++) {
                value = parts[i].value(run);
            }
            return value;
        };
    }

    private Step select(List<Expression.Branch> branches, Optional<Expression> fallback) {
        Step[] tests = compileAll(branches.stream().map(Expression.Branch::test).toList());
        Step[] results =
                compileAll(branches.stream().map(Expression.Branch::then).toList());
        Step otherwise = fallback.isPresent() ? compile(fallback.get()) : null;
        return run -> {
            for (int i = 0; i < tests.length; i++) {
                if (Values.isTrue(tests[i].value(run))) {
                    return results[i].value(run);
                }
            }
            if (otherwise == null) {
                throw SWITCH_NO_BRANCH.because(
                        "$switch could not find a matching branch for an input, and no default was specified.");
            }
            return otherwise.value(run);
        };
    }

    private static Step script(Script script, Step arguments) {
        return run -> {
            long mark = run.mark();
            if (!(arguments.value(run) instanceof BsonArray values)) {
                throw ErrorCode.location(31266, "The args field must be of type array");
            }
            return run.keep(mark, "$function", Scripts.sandbox().call(script, values));
        };
    }
}
