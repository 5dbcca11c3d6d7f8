package io.ostraka.query.filter;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.path.FieldPath;
import io.ostraka.query.collation.Collation;
import io.ostraka.query.expression.Evaluator;
import io.ostraka.query.filter.PathWalk.CursorTest;
import io.ostraka.query.geo.Geometry;
import io.ostraka.query.geo.StoredGeometry;
import io.ostraka.query.run.PipelineRow;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.run.Slots;
import io.ostraka.query.schema.SchemaTest;
import io.ostraka.query.value.StoredValues;
import io.ostraka.query.value.Values;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import org.bson.BsonValue;

/** Turns a filter into a test that runs on raw bytes. Patterns, paths and operands are prepared here, once. */
public final class FilterCompiler {
    private static final int CONDITIONS_PER_CHECK = 8;

    private FilterCompiler() {}

    public static DocumentTest compile(Filter filter, RunContext context) {
        Slots slots = new Slots();
        Predicate<PipelineRow> test = compile(filter, slots, context);
        return document -> test.test(new PipelineRow(slots, document));
    }

    /** Compiles a filter for rows with these slots. */
    public static Predicate<PipelineRow> compile(Filter filter, Slots slots, RunContext context) {
        return switch (filter) {
            case Filter.And(var all) ->
                until(false, compileAll(cheapestFirst(EqualityLists.merge(all, true)), slots, context), context);
            case Filter.Or(var any) -> any(any, slots, context);
            case Filter.Nor(var none) -> any(none, slots, context).negate();
            case Filter.Field(var path, var test) -> field(path, test, slots, context);
            case Filter.Expr expr -> {
                Evaluator condition = new Evaluator(expr.expression(), slots, context);
                yield row -> Values.isTrue(condition.view(row));
            }
            case Filter.Schema(var schema, var unused) -> {
                SchemaTest test = new SchemaTest(context.interruption()::check);
                yield row -> test.meets(schema, row.encode());
            }
            case Filter.Text text ->
                // Until it is known which index answers it nothing is compiled for good: rules say what words are.
                row -> text.query()
                        .match(TextFilters.rules(text))
                        .score(row.encode())
                        .isPresent();
            case Filter.Always(var matches) -> _ -> matches;
        };
    }

    private static Predicate<PipelineRow> any(List<Filter> branches, Slots slots, RunContext context) {
        List<Filter> merged = EqualityLists.merge(branches, false);
        return KeyedBranches.of(merged, slots, context)
                .orElseGet(() -> until(true, compileAll(merged, slots, context), context));
    }

    /** Moves costly conditions behind the others. An {@code $expr} keeps its place, because earlier ones may guard its errors. */
    private static List<Filter> cheapestFirst(List<Filter> all) {
        List<Filter> ordered = new ArrayList<>(all);
        int fields = 0;
        while (fields < all.size() && all.get(fields) instanceof Filter.Field) {
            fields++;
        }
        ordered.subList(0, fields).sort(Comparator.comparing(FilterCompiler::isCostly));
        return ordered;
    }

    private static boolean isCostly(Filter filter) {
        return filter instanceof Filter.Field(var _, var test)
                && (Filters.hasPattern(filter)
                        || Filters.hasExpression(filter)
                        || test instanceof ValueTest.ElementMatches
                        || test instanceof ValueTest.GeoWithin
                        || test instanceof ValueTest.GeoIntersects);
    }

    private static List<Predicate<PipelineRow>> compileAll(List<Filter> filters, Slots slots, RunContext context) {
        List<Predicate<PipelineRow>> tests = new ArrayList<>(filters.size());
        for (Filter filter : filters) {
            tests.add(compile(filter, slots, context));
        }
        return tests;
    }

    /** Runs tests until one gives {@code last}: false for a conjunction, true for a disjunction. */
    private static Predicate<PipelineRow> until(boolean last, List<Predicate<PipelineRow>> tests, RunContext context) {
        if (tests.size() == 1) {
            return tests.getFirst();
        }
        return row -> {
            for (int i = 0; i < tests.size(); i++) {
                // Each of many conditions can scan a large array, so one check per document is not enough.
                if (i > 0 && i % CONDITIONS_PER_CHECK == 0) {
                    context.interruption().check();
                }
                if (tests.get(i).test(row) == last) {
                    return last;
                }
            }
            return !last;
        };
    }

    private static Predicate<PipelineRow> field(FieldPath path, ValueTest test, Slots slots, RunContext context) {
        return switch (test) {
            case ValueTest.Not(var all) -> fieldAll(path, all, slots, context).negate();
            case ValueTest.AllOf(var all) when all.isEmpty() -> _ -> false;
            case ValueTest.AllOf(var all) -> fieldAll(path, all, slots, context);
            default -> {
                CursorTest compiled = value(test, context);
                int slot = slots.of(path.first());
                yield row -> PathWalk.at(row.find(slot, path), path, 0, compiled);
            }
        };
    }

    private static Predicate<PipelineRow> fieldAll(
            FieldPath path, List<ValueTest> all, Slots slots, RunContext context) {
        return until(
                false,
                all.stream().map(part -> field(path, part, slots, context)).toList(),
                context);
    }

    /** A test of one value, without looking into it as an array unless the test itself does. */
    static CursorTest value(ValueTest test, RunContext context) {
        return switch (test) {
            case ValueTest.Compare(var comparison, var operand) ->
                folding(ValueTests.compare(comparison, context.collation().fold(operand)), List.of(operand), context);
            case ValueTest.In in -> in(in, context);
            case ValueTest.Exists() -> whole(value -> value != null);
            case ValueTest.TypeIs(var types) -> ValueTests.type(types);
            case ValueTest.Matches matches -> ValueTests.matches(matches, context);
            case ValueTest.Mod mod -> ValueTests.mod(mod);
            case ValueTest.Size(var count) ->
                whole(value -> value != null && value.isArray() && ValueTests.count(value.document()) == count);
            case ValueTest.BitTest bits -> ValueTests.bits(bits);
            case ValueTest.GeoWithin(var area, var unused) -> geometry(area::contains);
            case ValueTest.GeoIntersects(var geometry, var unused) -> geometry(geometry::intersects);
            case ValueTest.IsNear(var near, var unused) ->
                geometry(each -> near.distance(each).stream().anyMatch(near::counts));
            case ValueTest.ElementMatches(var filter) -> {
                DocumentTest inner = compile(filter, context);
                yield whole(value -> value != null && value.isArray() && anyDocument(value.document(), inner));
            }
            case ValueTest.ElementIs(var all) -> {
                CursorTest inner = elementAll(all, context);
                yield whole(value -> value != null && value.isArray() && anyElement(value.document(), inner));
            }
            case ValueTest.Not(var all) -> {
                CursorTest inner = elementAll(all, context);
                yield whole(value -> !inner.test(value));
            }
            case ValueTest.AllOf(var all) -> {
                CursorTest inner = elementAll(all, context);
                yield all.isEmpty() ? whole(_ -> false) : inner;
            }
        };
    }

    /** A test of the geometries that a value is read as. */
    private static CursorTest geometry(Predicate<Geometry> test) {
        return whole(value -> value != null
                && (value.isDocument() || value.isArray())
                && StoredValues.test(
                        value.document(),
                        value.isArray(),
                        () -> StoredGeometry.valid(value.value()).stream().anyMatch(test)));
    }

    private static CursorTest in(ValueTest.In in, RunContext context) {
        if (context.collation().isSimple()) {
            return ValueTests.in(in, context);
        }
        List<BsonValue> folded =
                in.values().stream().map(context.collation()::fold).toList();
        CursorTest values = folding(ValueTests.in(new ValueTest.In(folded, List.of()), context), in.values(), context);
        CursorTest patterns = ValueTests.in(new ValueTest.In(List.of(), in.patterns()), context);
        return value -> values.test(value) || patterns.test(value);
    }

    /** A test of folded values, where what they are compared with may hold strings. */
    private static CursorTest folding(CursorTest test, List<BsonValue> operands, RunContext context) {
        Collation collation = context.collation();
        boolean concerned = !collation.isSimple()
                && operands.stream()
                        .anyMatch(operand ->
                                Collation.concerns((byte) operand.getBsonType().getValue()));
        // An array or a document compares with a string by its type alone.
        boolean nested = operands.stream().anyMatch(operand -> operand.isArray() || operand.isDocument());
        return concerned
                ? value -> test.test(
                        value == null || (!nested && (value.isArray() || value.isDocument()))
                                ? value
                                : collation.fold(value))
                : test;
    }

    /** All tests on one element of an array. An element that is an array itself is taken whole. */
    private static CursorTest elementAll(List<ValueTest> all, RunContext context) {
        CursorTest[] tests = all.stream().map(test -> value(test, context)).toArray(CursorTest[]::new);
        return whole(value -> {
            for (CursorTest test : tests) {
                if (!test.test(value)) {
                    return false;
                }
            }
            return true;
        });
    }

    private static boolean anyDocument(RawDocument array, DocumentTest test) {
        RawCursor element = array.cursor();
        while (element.next()) {
            if ((element.isDocument() || element.isArray()) && test.test(element.document())) {
                return true;
            }
        }
        return false;
    }

    private static boolean anyElement(RawDocument array, CursorTest test) {
        RawCursor element = array.cursor();
        while (element.next()) {
            if (test.test(element)) {
                return true;
            }
        }
        return false;
    }

    private static CursorTest whole(CursorTest test) {
        return new CursorTest() {
            @Override
            public boolean test(RawCursor valueOrNull) {
                return test.test(valueOrNull);
            }

            @Override
            public boolean looksIntoArrays() {
                return false;
            }
        };
    }
}
