package io.ostraka.query.filter;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.path.FieldPath;
import io.ostraka.query.regex.Pattern;
import io.ostraka.query.run.RunContext;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.bson.BsonMaxKey;
import org.bson.BsonMinKey;
import org.bson.BsonRegularExpression;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Decides which documents a partial index holds. Stored entries depend on it, so it keeps four rules that queries no
 * longer follow: an element selected by position is searched like a field, a missing value is outside MinKey and MaxKey
 * bounds, character classes in patterns cover Unicode, and a pattern that exceeds its backtracking limit does not match.
 */
@NullMarked
public final class PartialIndexMatcher {
    private PartialIndexMatcher() {}

    public static DocumentTest compile(Filter filter, RunContext context) {
        return switch (filter) {
            case Filter.And(var all) -> {
                DocumentTest[] tests = compileAll(all, context);
                yield document -> Stream.of(tests).allMatch(each -> each.test(document));
            }
            case Filter.Or(var any) -> {
                DocumentTest[] tests = compileAll(any, context);
                yield document -> Stream.of(tests).anyMatch(each -> each.test(document));
            }
            case Filter.Field(var path, var test) -> {
                PathWalk.CursorTest compiled = value(test, context);
                yield document -> PathWalk.any(document, path, compiled);
            }
            default -> FilterCompiler.compile(filter, context);
        };
    }

    /** Whether the index holds every document that matches its filter as a query. */
    public static boolean holdsAllMatches(Filter filter) {
        return switch (filter) {
            case Filter.And(var all) -> all.stream().allMatch(PartialIndexMatcher::holdsAllMatches);
            case Filter.Or(var any) -> any.stream().allMatch(PartialIndexMatcher::holdsAllMatches);
            case Filter.Field(FieldPath _, ValueTest.In in) ->
                in.patterns().stream()
                        .noneMatch(each -> each.pattern().contains("\\")
                                || each.pattern().contains("[:")
                                || Pattern.lenient(each.pattern(), each.options())
                                        .canExceedLimits());
            case Filter.Field field -> !comparesWithExtreme(field.test());
            default -> true;
        };
    }

    private static DocumentTest[] compileAll(List<Filter> filters, RunContext context) {
        return filters.stream().map(filter -> compile(filter, context)).toArray(DocumentTest[]::new);
    }

    private static boolean comparesWithExtreme(ValueTest test) {
        return test instanceof ValueTest.Compare compare
                && (compare.operand() instanceof BsonMinKey || compare.operand() instanceof BsonMaxKey);
    }

    private static PathWalk.CursorTest value(ValueTest test, RunContext context) {
        List<PathWalk.CursorTest> alternatives = (test instanceof ValueTest.In in ? alternatives(in) : Stream.of(test))
                .map(each -> FilterCompiler.value(each, context))
                .toList();
        boolean needsValue = comparesWithExtreme(test);
        return new PathWalk.CursorTest() {
            @Override
            public boolean test(@Nullable RawCursor value) {
                return (value != null || !needsValue) && matchesAny(alternatives, value);
            }

            @Override
            public boolean looksIntoArrays() {
                return alternatives.getFirst().looksIntoArrays();
            }

            @Override
            public boolean looksIntoPositions() {
                return true;
            }
        };
    }

    private static boolean matchesAny(List<PathWalk.CursorTest> tests, @Nullable RawCursor value) {
        for (PathWalk.CursorTest test : tests) {
            try {
                if (test.test(value)) {
                    return true;
                }
            } catch (CommandException e) {
                if (e.number() != Pattern.LIMIT_EXCEEDED) {
                    throw e;
                }
            }
        }
        return false;
    }

    /** Returns one test for the values, and one for each pattern. */
    private static Stream<ValueTest> alternatives(ValueTest.In in) {
        // A pattern also matches a stored regular expression that is equal to it.
        List<BsonValue> values = new ArrayList<>(in.values());
        in.patterns().forEach(each -> values.add(new BsonRegularExpression(each.pattern(), each.options())));
        return Stream.concat(
                Stream.of(new ValueTest.In(values, List.of())),
                in.patterns().stream().map(each -> new ValueTest.Matches("(*UCP)" + each.pattern(), each.options())));
    }
}
