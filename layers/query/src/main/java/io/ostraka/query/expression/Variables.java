package io.ostraka.query.expression;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.memory.MemoryAccount;
import io.ostraka.core.path.FieldPath;
import io.ostraka.core.time.Cancellation;
import io.ostraka.query.run.OperatorMemory;
import io.ostraka.query.run.PipelineRow;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.run.Slots;
import io.ostraka.query.value.ValueSize;
import io.ostraka.query.value.Values;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonUndefined;
import org.bson.BsonValue;

/**
 * Variables with values known before anything is read: {@code let} of a command, or of a stage for one document.
 * Expressions are read with them and have their values in place of their names.
 */
public record Variables(Map<String, BsonValue> values) {
    public static final Variables NONE = new Variables(Map.of());

    /** The name under which {@code $$SEARCH_META} is bound. It is a valid user variable, so that {@code let} can carry it to shards. */
    public static final String SEARCH_META = "ostrakaSearchMeta";

    /** The value of {@link #SEARCH_META} in a pipeline that is only validated or explained. */
    public static final BsonValue UNKNOWN = new BsonUndefined();

    public Variables {
        values = Collections.unmodifiableMap(new HashMap<>(values));
    }

    /**
     * Evaluates {@code let}; each may only use constants and what every expression has.
     *
     * @throws io.ostraka.core.error.CommandException 9 for a bad name
     */
    public static Variables of(BsonDocument let, RunContext context) {
        Map<String, BsonValue> values = new HashMap<>();
        ValueSize size = new ValueSize("let");
        let.forEach((name, value) -> {
            checkName(name);
            values.put(name, Evaluator.evaluate(ExpressionParser.parse(value), RawDocument.EMPTY, context));
            MemoryAccount.current().holdExpansion(size.add(values.get(name)).heapBytes());
        });
        return new Variables(values);
    }

    /** Evaluates a command's {@code let}, if it has one. */
    public static Variables of(Optional<RawDocument> let, RunContext context) {
        return let.map(document -> of(document.toBson(), context)).orElse(NONE);
    }

    /** Prepares a stage's {@code let} for rows with these slots. The function charges a row's values together. */
    public static Function<PipelineRow, Map<String, BsonValue>> prepare(
            Map<String, Expression> let, Slots slots, RunContext context) {
        Map<String, Evaluator> prepared = new LinkedHashMap<>();
        let.forEach((name, expression) -> prepared.put(name, new Evaluator(expression, slots, context)));
        return row -> {
            Map<String, BsonValue> values = new LinkedHashMap<>();
            ValueSize size = new ValueSize("let");
            prepared.forEach((name, expression) -> {
                values.put(name, expression.evaluate(row));
                MemoryAccount.current().holdExpansion(size.add(values.get(name)).heapBytes());
            });
            return values;
        };
    }

    public boolean hasSearchMeta() {
        return values.containsKey(SEARCH_META);
    }

    static String boundName(String name) {
        return name.equals("SEARCH_META") ? SEARCH_META : name;
    }

    /** Refuses what a user may not call a variable. */
    public static void checkName(String name) {
        ExpressionParser.checkName(name, false);
    }

    /** These and more, of which the newer ones hide those of the same name. */
    public Variables with(Map<String, BsonValue> more) {
        Cancellation.checkBefore(values.size());
        Map<String, BsonValue> all = new HashMap<>(values);
        all.putAll(more);
        return new Variables(all);
    }

    /** Reserves memory for a query in which each use of a variable becomes its value, which plans may copy. */
    public void reserveUses(BsonValue query) {
        if (!values.isEmpty()) {
            countUses(query, new ValueSize("let"), ValueSize::heapBytes);
        }
    }

    /** Reserves memory for an update pipeline. It has no plan, so each use shares the value and at most encodes it. */
    public void reserveUpdateUses(BsonValue stages) {
        countUses(
                stages,
                new ValueSize("let"),
                size -> Math.min(size.heapBytes(), OperatorMemory.ENCODING_COPIES * size.bytes()));
    }

    private void countUses(BsonValue query, ValueSize size, ToLongFunction<ValueSize> cost) {
        if (query instanceof BsonDocument document) {
            document.values().forEach(value -> countUses(value, size, cost));
        } else if (query instanceof BsonArray array) {
            array.forEach(value -> countUses(value, size, cost));
        } else if (query instanceof BsonString text && text.getValue().startsWith("$$")) {
            String[] parts = text.getValue().substring(2).split("\\.", 2);
            BsonValue value = values.get(boundName(parts[0]));
            if (value != null) {
                size.add(parts.length == 1 ? value : ExpressionCompiler.field(value, FieldPath.of(parts[1]), 0, null));
                MemoryAccount.current().holdExpansion(cost.applyAsLong(size));
            }
        }
    }

    public Expression expression(BsonValue value) {
        return ExpressionParser.parse(value, this);
    }

    /** As {@code let} of another command, which gives these values again. */
    public BsonDocument toLet() {
        BsonDocument let = new BsonDocument();
        values.forEach((name, value) -> let.put(
                name,
                Values.isMissing(value) ? new org.bson.BsonString("$$REMOVE") : new BsonDocument("$literal", value)));
        return let;
    }
}
