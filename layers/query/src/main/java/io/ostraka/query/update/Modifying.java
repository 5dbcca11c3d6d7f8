package io.ostraka.query.update;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;
import static io.ostraka.core.error.ErrorCode.TYPE_MISMATCH;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.bson.ValueOrder;
import io.ostraka.core.path.FieldPath;
import io.ostraka.query.filter.DocumentTest;
import io.ostraka.query.filter.FilterCompiler;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.sort.ElementOrder;
import io.ostraka.query.value.Arithmetic;
import io.ostraka.query.value.Values;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.bson.BsonArray;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonValue;

/** Carries out modifiers at places of one document. */
final class Modifying {
    private final RunContext context;
    private final boolean insert;
    private final UpdateMemory memory;

    Modifying(RunContext context, boolean insert, UpdateMemory memory) {
        this.memory = memory;
        this.context = context;
        this.insert = insert;
    }

    void apply(Modifier modifier, Place place, BsonDocument root) {
        context.interruption().check();
        switch (modifier) {
            case Modifier.Set(var value, var onInsertOnly) -> {
                if (insert || !onInsertOnly) {
                    place.set(own(value));
                }
            }
            case Modifier.Unset() -> place.remove();
            case Modifier.Add(var amount) -> calculate("$inc", place, amount, root);
            case Modifier.Multiply(var factor) -> calculate("$mul", place, factor, root);
            case Modifier.Extreme(var value, var greatest) -> extreme(place, value, greatest);
            case Modifier.Rename(var to) -> rename(place, new Place(root, FieldPath.of(to), memory));
            case Modifier.Push push -> push(place, push, root);
            case Modifier.AddToSet(var values) -> addToSet(place, values, root);
            case Modifier.Pop(var first) -> {
                BsonArray array = array("$pop", place, root);
                if (array != null && !array.isEmpty()) {
                    array.remove(first ? 0 : array.size() - 1);
                }
            }
            case Modifier.PullValue(var value) ->
                pull("$pull", place, root, each -> context.collation().equal(each, value));
            case Modifier.PullMatching(var filter, var onFields) -> {
                DocumentTest test = FilterCompiler.compile(filter, context);
                pull(
                        "$pull",
                        place,
                        root,
                        each -> onFields
                                ? each.isDocument() && test.test(RawDocument.of(each.asDocument()))
                                : test.test(alone(each)));
            }
            case Modifier.PullAll(var values) -> {
                Set<BsonValue> unwanted = keys(values);
                pull("$pullAll", place, root, each -> unwanted.contains(key(each)));
            }
            case Modifier.CurrentDate(var timestamp) ->
                place.set(timestamp ? context.clusterTime() : new BsonDateTime(context.nowMillis()));
            case Modifier.Bit(var steps) -> steps.forEach(step -> bit(place, step.operation(), step.operand()));
        }
    }

    /** Documents and arrays are changed where they lie, so each place gets its own. */
    private BsonValue own(BsonValue value) {
        memory.addOperand(value);
        if (value.isDocument()) {
            return value.asDocument().clone();
        }
        return value.isArray() ? value.asArray().clone() : value;
    }

    private static RawDocument alone(BsonValue element) {
        return new RawBuilder().put(ModifierParser.ELEMENT, element).build();
    }

    private static void calculate(String operator, Place place, BsonValue operand, BsonDocument root) {
        BsonValue now = place.get();
        boolean adds = operator.equals("$inc");
        if (Values.isMissing(now)) {
            place.set(adds ? operand : Arithmetic.multiply(operand, new BsonInt32(0)));
            return;
        }
        if (!Values.isNumber(now)) {
            throw TYPE_MISMATCH.because(
                    "Cannot apply %s to a value of non-numeric type. {%s} has the field '%s' of non-numeric type %s",
                    operator,
                    root.containsKey("_id") ? "_id: " + Values.show(root.get("_id")) : "no id",
                    place.path().last(),
                    Values.typeName(now));
        }
        BsonValue result = adds ? Arithmetic.add(now, operand) : Arithmetic.multiply(now, operand);
        if (result.isDouble() && Arithmetic.areWholeTypes(now, operand)) {
            throw BAD_VALUE.because(
                    "Failed to apply %s operations to current value (%s) for the field '%s': the result does not fit"
                            + " into 64 bits",
                    operator, Values.show(now), place.path());
        }
        if (result.getBsonType() != now.getBsonType()
                || Double.isNaN(Values.toDouble(result))
                || !ValueOrder.equal(result, now)) {
            place.set(result);
        }
    }

    private void extreme(Place place, BsonValue value, boolean greatest) {
        BsonValue now = place.get();
        int order = Values.isMissing(now) ? 0 : context.collation().order().compare(value, now);
        if (Values.isMissing(now) || (greatest ? order > 0 : order < 0)) {
            place.set(own(value));
        }
    }

    private static void rename(Place from, Place to) {
        from.checkViable();
        BsonValue value = from.get();
        if (Values.isMissing(value)) {
            return;
        }
        if (from.crossesArray()) {
            throw BAD_VALUE.because(
                    "The source field cannot be an array element: the path '%s' contains an array", from.path());
        }

        if (to.crossesArray()) {
            throw BAD_VALUE.because(
                    "The destination field cannot be an array element: the path '%s' contains an array", to.path());
        }
        from.remove();
        to.set(value);
    }

    /** The array at a place, or null where nothing is. */
    private static BsonArray array(String operator, Place place, BsonDocument root) {
        BsonValue now = place.get();
        if (Values.isMissing(now)) {
            place.checkViable();
            return null;
        }
        if (!now.isArray()) {
            BsonValue id = root.get("_id");
            throw (operator.equals("$pop") ? TYPE_MISMATCH : BAD_VALUE)
                    .because(
                            "%s needs an array: the field '%s' must be an array but is of type %s in document {_id: %s}",
                            operator, place.path(), Values.typeName(now), id == null ? "none" : Values.show(id));
        }
        return now.asArray();
    }

    private BsonArray arrayToFill(String operator, Place place, BsonDocument root) {
        BsonArray array = array(operator, place, root);
        if (array == null) {
            memory.addContainer();
            array = new BsonArray();
            place.set(array);
        }
        return array;
    }

    private void push(Place place, Modifier.Push push, BsonDocument root) {
        BsonArray array = arrayToFill("$push", place, root);
        long wanted = push.position().orElse(array.size());
        long at = wanted < 0 ? Math.max(0, array.size() + wanted) : Math.min(wanted, array.size());
        if (push.sort().isEmpty() && push.slice().isEmpty()) {
            memory.addElements(array.size(), array.size() + push.values().size());
            array.addAll((int) at, push.values().stream().map(this::own).toList());
            return;
        }
        List<BsonValue> all = new ArrayList<>(array);
        all.addAll((int) at, push.values());
        push.sort().ifPresent(ordering -> all.sort(ElementOrder.of(ordering, context.collation())));
        int size = all.size();
        int slice = Math.clamp(push.slice().orElse(size), -size, size);
        List<BsonValue> kept = slice < 0 ? all.subList(size + slice, size) : all.subList(0, slice);
        // Only the operands that survive $slice are copied and counted.
        Set<BsonValue> operands =
                Collections.newSetFromMap(new IdentityHashMap<>(push.values().size()));
        operands.addAll(push.values());
        memory.addElements(array.size(), kept.size());
        array.clear();
        kept.forEach(value -> array.add(operands.contains(value) ? own(value) : value));
    }

    private void addToSet(Place place, List<BsonValue> values, BsonDocument root) {
        BsonArray array = arrayToFill("$addToSet", place, root);
        Set<BsonValue> absent = keys(values);
        array.forEach(element -> absent.remove(key(element)));
        for (BsonValue value : values) {
            if (absent.remove(key(value))) {
                memory.addElements(array.size(), array.size() + 1);
                array.add(own(value));
            }
        }
    }

    private Set<BsonValue> keys(List<BsonValue> values) {
        return values.stream().map(this::key).collect(Collectors.toCollection(() -> new TreeSet<>(ValueOrder.ORDER)));
    }

    private BsonValue key(BsonValue value) {
        context.interruption().check();
        return context.collation().fold(value);
    }

    private static void pull(String operator, Place place, BsonDocument root, Predicate<BsonValue> out) {
        BsonArray array = array(operator, place, root);
        if (array != null) {
            array.removeIf(out);
        }
    }

    private static void bit(Place place, Modifier.BitOperation operation, BsonValue operand) {
        BsonValue now = place.get();
        if (Values.isMissing(now)) {
            now = Arithmetic.zeroLike(operand);
        }
        if (!now.isInt32() && !now.isInt64()) {
            throw BAD_VALUE.because(
                    "Cannot apply $bit to a value of non-integral type: the field '%s' has type %s",
                    place.path(), Values.typeName(now));
        }
        long one = now.asNumber().longValue();
        long other = operand.asNumber().longValue();
        long result = switch (operation) {
            case AND -> one & other;
            case OR -> one | other;
            case XOR -> one ^ other;
        };
        place.set(now.isInt32() && operand.isInt32() ? new BsonInt32((int) result) : new BsonInt64(result));
    }
}
