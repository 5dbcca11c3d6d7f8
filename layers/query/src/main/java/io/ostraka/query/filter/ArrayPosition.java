package io.ostraka.query.filter;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.path.FieldPath;
import io.ostraka.query.run.RunContext;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Finds the array position at which a filter matched, which {@code $} stands for in updates and projections.
 *
 * <p>A condition matches at positions of the first array whose elements it searches; an explicit position such as
 * {@code a.0} searches nothing. The conditions on the array in question decide: the first element that meets most of
 * them counts. Conditions on other arrays decide only if those match nowhere.
 */
@NullMarked
public final class ArrayPosition {
    private final FieldPath array;
    private final List<Condition> own = new ArrayList<>();
    private final List<Condition> others = new ArrayList<>();

    private record Condition(FieldPath path, PathWalk.CursorTest test, boolean elemMatch) {}

    private ArrayPosition(FieldPath array) {
        this.array = array;
    }

    public static ArrayPosition of(Filter filter, FieldPath array, RunContext context) {
        ArrayPosition position = new ArrayPosition(array);
        position.collect(filter, context);
        return position;
    }

    private void collect(Filter filter, RunContext context) {
        switch (filter) {
            case Filter.And(var all) -> all.forEach(part -> collect(part, context));
            case Filter.Or(var any) -> any.forEach(part -> collect(part, context));
            case Filter.Field(var path, ValueTest.AllOf(var all)) ->
                all.forEach(part -> collect(new Filter.Field(path, part), context));
            case Filter.Field(var path, var test)
            when !(test instanceof ValueTest.Not) -> {
                boolean elemMatch = test instanceof ValueTest.ElementIs || test instanceof ValueTest.ElementMatches;
                PathWalk.CursorTest compiled = FilterCompiler.value(test, context);
                // Existence and geospatial tests take an array whole, but still match at one of its elements.
                (array.isPrefixOf(path) ? own : others)
                        .add(new Condition(
                                path,
                                elemMatch || test instanceof ValueTest.Size ? compiled : compiled::test,
                                elemMatch));
            }
            case Filter.Field _, Filter.Nor _, Filter.Expr _, Filter.Schema _, Filter.Text _, Filter.Always _ -> {}
        }
    }

    /** The position in a document that matches the filter, or -1 if no condition matched at an array element. */
    public int in(RawDocument document) {
        int position = best(own, document);
        return position >= 0 ? position : best(others, document);
    }

    private static int best(List<Condition> conditions, RawDocument document) {
        List<BitSet> matches = new ArrayList<>();
        BitSet any = new BitSet();
        for (Condition condition : conditions) {
            BitSet positions = new BitSet();
            search(document.find(condition.path.first()), 1, condition, positions);
            matches.add(positions);
            any.or(positions);
        }
        int best = -1;
        int bestMet = 0;
        for (int i = any.nextSetBit(0); i >= 0; i = any.nextSetBit(i + 1)) {
            int met = 0;
            for (BitSet positions : matches) {
                met += positions.get(i) ? 1 : 0;
            }
            if (met > bestMet) {
                best = i;
                bestMet = met;
            }
        }
        return best;
    }

    private static void search(@Nullable RawCursor value, int part, Condition condition, BitSet positions) {
        if (value == null || !(value.isArray() || value.isDocument())) {
            return;
        }
        FieldPath path = condition.path;
        if (value.isArray()) {
            RawCursor element = value.document().cursor();
            for (int i = 0; element.next(); i++) {
                if (matches(element, part, condition)) {
                    positions.set(i);
                }
            }
        }
        if (part < path.length() && positions.isEmpty()) {
            search(value.document().find(path.part(part)), part + 1, condition, positions);
        }
    }

    private static boolean matches(RawCursor element, int part, Condition condition) {
        if (part < condition.path.length()) {
            return element.isDocument() && PathWalk.any(element.document(), condition.path, part, condition.test);
        }
        if (condition.elemMatch) {
            return condition.test.test(new RawBuilder(element.elementSize() + 16)
                    .openArray("")
                    .value("0", element)
                    .close()
                    .build()
                    .find(""));
        }
        return condition.test.looksIntoArrays() && condition.test.test(element);
    }
}
