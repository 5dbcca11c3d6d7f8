package io.ostraka.query.expression;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.memory.MemoryAccount;
import io.ostraka.core.time.Cancellation;
import io.ostraka.query.collation.Collation;
import io.ostraka.query.run.QueryLimits;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.value.ValueSize;
import io.ostraka.query.value.Values;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.bson.BsonTimestamp;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * Replaces the parts of an expression that do not depend on the document with their values. A part that fails stays, so
 * that its error comes only if a document reaches it. Serves one query; not thread-safe.
 */
@NullMarked
public final class ConstantFolder {

    private static final Set<String> DOCUMENT_VARIABLES = Set.of("ROOT", "CURRENT");
    private static final Set<String> OPERATION_VARIABLES = Set.of("NOW", "CLUSTER_TIME", "USER_ROLES");

    private final RunContext context;
    private final boolean knowsOperation;
    private final ValueSize size = new ValueSize("A constant");

    private ConstantFolder(RunContext context, boolean knowsOperation) {
        this.context = context;
        this.knowsOperation = knowsOperation;
    }

    /** Returns a folder for expressions that will run with this context's time, user and collation. */
    public static ConstantFolder of(RunContext context) {
        return new ConstantFolder(context, true);
    }

    /** Returns a folder that leaves {@code $$NOW} and the other variables of an operation in place. */
    public static ConstantFolder withoutOperation(Collation collation) {
        RunContext context = new RunContext(0, new BsonTimestamp(), Cancellation::check, () -> 0, QueryLimits.DEFAULT);
        return new ConstantFolder(context.with(collation), false);
    }

    /** Whether an expression has one value for all documents of an operation. */
    public static boolean isConstant(Expression expression) {
        return isConstant(expression, true);
    }

    private static boolean isConstant(Expression expression, boolean knowsOperation) {
        return switch (expression) {
            case Expression.Field _, Expression.Meta _ -> false;
            // A script need not be deterministic.
            case Expression.ScriptCall _, Expression.Where _, Expression.Emit _ -> false;
            case Expression.Variable variable ->
                !DOCUMENT_VARIABLES.contains(variable.name())
                        && (knowsOperation || !OPERATION_VARIABLES.contains(variable.name()));
            case Expression.Call call when call.function().name().equals("$rand") -> false;
            default -> operands(expression).stream().allMatch(operand -> isConstant(operand, knowsOperation));
        };
    }

    private static List<Expression> operands(Expression expression) {
        return switch (expression) {
            case Expression.Literal _, Expression.Field _, Expression.Meta _, Expression.Variable _ -> List.of();
            case Expression.ObjectOf(var fields) -> values(fields).toList();
            case Expression.Where _, Expression.Emit _ -> List.of();
            case Expression.ScriptCall call -> List.of(call.arguments());
            case Expression.ArrayOf(var items) -> items;
            case Expression.Call call -> call.arguments();
            case Expression.All(var parts) -> parts;
            case Expression.Any(var parts) -> parts;
            case Expression.FirstPresent(var parts) -> parts;
            case Expression.Conditional(var test, var then, var otherwise) -> List.of(test, then, otherwise);
            case Expression.Switch(var branches, var otherwise) ->
                Stream.concat(
                                branches.stream().flatMap(branch -> Stream.of(branch.test(), branch.then())),
                                otherwise.stream())
                        .toList();
            case Expression.Let(var variables, var in) ->
                Stream.concat(values(variables), Stream.of(in)).toList();
            case Expression.MapEach each -> List.of(each.input(), each.in());
            case Expression.FilterEach each ->
                Stream.concat(Stream.of(each.input(), each.test()), each.limit().stream())
                        .toList();
            case Expression.Reduce(var input, var initial, var in) -> List.of(input, initial, in);
        };
    }

    private static Stream<Expression> values(List<Expression.Entry> entries) {
        return entries.stream().map(Expression.Entry::value);
    }

    /** Returns an equivalent expression. It does not enter operators that bind variables, or branches that a document selects. */
    public Expression fold(Expression expression) {
        if (expression instanceof Expression.Literal) {
            return expression;
        }
        if (isConstant(expression, knowsOperation)) {
            return evaluate(expression).<Expression>map(Expression.Literal::new).orElse(expression);
        }
        return switch (expression) {
            case Expression.All(var parts) -> new Expression.All(foldUntil(parts, false));
            case Expression.Any(var parts) -> new Expression.Any(foldUntil(parts, true));
            case Expression.Call(var function, var arguments) ->
                new Expression.Call(function, arguments.stream().map(this::fold).toList());
            case Expression.Conditional(var test, var then, var otherwise) ->
                select(List.of(new Expression.Branch(test, then)), Optional.of(otherwise))
                        .orElse(expression);
            case Expression.Switch(var branches, var otherwise) ->
                select(branches, otherwise).orElse(expression);
            default -> expression;
        };
    }

    /** Drops the parts behind a constant that ends the evaluation. */
    private List<Expression> foldUntil(List<Expression> parts, boolean last) {
        Cancellation.checkBefore(parts.size());
        List<Expression> folded = new ArrayList<>();
        for (Expression part : parts) {
            folded.add(fold(part));
            if (folded.getLast() instanceof Expression.Literal(var value) && Values.isTrue(value) == last) {
                break;
            }
        }
        return folded;
    }

    /** Returns the branch that constants select. */
    private Optional<Expression> select(List<Expression.Branch> branches, Optional<Expression> otherwise) {
        for (Expression.Branch branch : branches) {
            if (!(fold(branch.test()) instanceof Expression.Literal(var value))) {
                return Optional.empty();
            }
            if (Values.isTrue(value)) {
                return Optional.of(fold(branch.then()));
            }
        }
        return otherwise.map(this::fold);
    }

    private Optional<BsonValue> evaluate(Expression expression) {
        try {
            BsonValue value = Evaluator.evaluate(expression, RawDocument.EMPTY, context);
            return MemoryAccount.current().tryHoldExpansion(size.add(value).heapBytes())
                    ? Optional.of(value)
                    : Optional.empty();
        } catch (CommandException failed) {
            context.interruption().check();
            return Optional.empty();
        }
    }
}
