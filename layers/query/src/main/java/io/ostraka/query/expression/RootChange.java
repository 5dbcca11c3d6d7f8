package io.ostraka.query.expression;

import java.util.Optional;
import java.util.Set;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Recognizes an expression that returns {@code $$ROOT} with one field set or removed. */
@NullMarked
public final class RootChange {
    private static final Set<String> OPERATORS = Set.of("$setField", "$unsetField");

    private RootChange() {}

    /** Returns the field's name and its new value, which is missing for a removal. Returns null for any other expression. */
    public static Expression.@Nullable Entry of(Expression expression) {
        if (expression instanceof Expression.Call(var function, var arguments)
                && OPERATORS.contains(function.name())
                && arguments.get(0) instanceof Expression.Literal(BsonString name)
                && name.getValue().indexOf('\0') < 0
                && arguments.get(1).equals(new Expression.Variable("ROOT", Optional.empty()))) {
            return new Expression.Entry(name.getValue(), arguments.get(2));
        }
        return null;
    }
}
