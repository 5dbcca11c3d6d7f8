package io.ostraka.query.pipeline;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.path.FieldPath;
import io.ostraka.core.time.Cancellation;
import io.ostraka.query.expression.Expression;
import io.ostraka.query.expression.Variables;
import io.ostraka.query.filter.ExpressionFilters;
import io.ostraka.query.filter.FilterParser;
import io.ostraka.query.filter.Filters;
import io.ostraka.query.filter.Implication;
import io.ostraka.query.stage.Stage;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Moves filters, sorts, limits and projections towards the start of a pipeline, where indexes and shard targeting can use them. */
@NullMarked
final class Optimizer {
    private static final Set<String> COMPARING_OPERATORS =
            Set.of("$and", "$or", "$not", "$eq", "$ne", "$gt", "$gte", "$lt", "$lte");
    private static final Pattern SYSTEM_VARIABLE = Pattern.compile("\\$\\$[A-Z]");

    /** Limits the filters that are copied into the subpipelines of {@code $unionWith}. */
    private static final int MAX_COPIED_BYTES = 256 << 10;

    private static final int MAX_UNION_STAGES = 100;

    /** A sort for more documents stays behind a projection, which can make them much smaller. */
    private static final int MAX_EARLY_SORT = 1_000;

    // BsonArray.parse can deadlock with the first BsonDocument.parse, because their codecs initialize each other.
    private static final List<BsonValue> NOT_UNWOUND = List.of(
            BsonDocument.parse("{$size: 0}"),
            BsonDocument.parse("{$exists: false}"),
            BsonDocument.parse("{$type: ['null', 'undefined'], $not: {$type: 'array'}}"));

    private record Placed(int position, BsonDocument condition) {}

    private Optimizer() {}

    static List<Stage> optimize(List<Stage> stages, Variables variables) {
        List<Stage> result = new ArrayList<>();
        long unions = stages.stream().filter(Stage.UnionWith.class::isInstance).count();
        boolean copyable = unions > 0
                && unions
                                * stages.stream()
                                        .filter(Stage.Match.class::isInstance)
                                        .mapToLong(match ->
                                                RawDocument.of(match.toBson()).size())
                                        .sum()
                        <= MAX_COPIED_BYTES;
        for (Stage stage : stages) {
            switch (stage) {
                case Stage.Match match when match.source().isEmpty() -> {}
                case Stage.Match match -> addMatch(result, match, variables, copyable);
                case Stage.Skip skip when skip.count() == 0 -> {}
                case Stage.Sort _ when endsWithLeadingSort(result) -> result.set(result.size() - 1, stage);
                case Stage.Limit _, Stage.Skip _ -> result.add(earliest(result, Optimizer::isOneToOne), stage);

                default -> result.add(stage);
            }
        }
        filterBeforeRedact(result, variables);
        for (int i = 0; i < result.size(); i++) {
            if (result.get(i) instanceof Stage.Sort sort && sort.limit() == 0) {
                Stage.Sort limited = Pipeline.withLimit(sort, result.subList(i + 1, result.size()));
                result.set(i, limited);
                moveSort(result, i, limited);
            } else if (result.get(i) instanceof Stage.WindowFields windows) {
                Optional<Stage.Sort> needed = neededBy(windows, result.subList(i + 1, result.size()));
                if (needed.isPresent()) {
                    result.add(i, needed.get());
                    moveSort(result, i++, needed.get());
                }
            }
        }
        sortBeforeUnwinds(result);
        dropUnusedFields(result);
        return result;
    }

    /** A later sort replaces such a sort, which would only order its ties and keep it from using an index. */
    private static boolean endsWithLeadingSort(List<Stage> stages) {
        return !stages.isEmpty()
                && stages.getLast() instanceof Stage.Sort sort
                && sort.limit() == 0
                && stages.subList(0, stages.size() - 1).stream().allMatch(Stage.Match.class::isInstance);
    }

    /** Places each condition of a match as early as it can run. */
    private static void addMatch(List<Stage> stages, Stage.Match match, Variables variables, boolean copyable) {
        NavigableMap<Integer, BsonArray> byPosition = new TreeMap<>();
        boolean renamed = false;
        boolean anyGuarded = !stages.isEmpty() && Filters.hasFallibleRegex(match.filter());
        for (BsonDocument condition : Stage.Match.conditions(match.source()).toList()) {
            boolean guarded = anyGuarded && Filters.hasFallibleRegex(FilterParser.parse(condition, variables));
            Placed placed = !stages.isEmpty()
                            && canFail(condition)
                            && ExpressionFilters.onlyCompares(FilterParser.parse(condition, variables))
                    ? placeAmongSameDocuments(stages, condition)
                    : place(stages, condition, copyable, guarded);
            byPosition.computeIfAbsent(placed.position(), _ -> new BsonArray()).add(placed.condition());
            renamed |= !placed.condition().equals(condition);
        }
        if (byPosition.size() <= 1 && !renamed) {
            stages.add(byPosition.isEmpty() ? stages.size() : byPosition.firstKey(), match);
            return;
        }
        byPosition
                .descendingMap()
                .forEach((position, conditions) -> stages.addAll(
                        position,
                        Pipeline.stage(
                                new BsonDocument(
                                        "$match",
                                        conditions.size() == 1
                                                ? conditions.getFirst()
                                                : new BsonDocument("$and", conditions)),
                                variables)));
    }

    /**
     * Repeats conditions before a {@code $redact}. That stage only removes values, so a document that has a matching
     * value afterwards had it before.
     */
    private static void filterBeforeRedact(List<Stage> stages, Variables variables) {
        int at = (int) stages.stream()
                .takeWhile(stage -> !(stage instanceof Stage.Redact))
                .count();
        int after = at
                + (int) stages.stream()
                        .skip(at)
                        .takeWhile(Stage.Redact.class::isInstance)
                        .count();
        if (after == stages.size() || !(stages.get(after) instanceof Stage.Match match)) {
            return;
        }
        List<BsonDocument> copies = Stage.Match.conditions(match.source())
                .filter(Optimizer::requiresScalar)
                .toList();
        if (!copies.isEmpty()) {
            BsonDocument copy = new BsonDocument("$match", new BsonDocument("$and", new BsonArray(copies)));
            for (Stage stage : Pipeline.stage(copy, variables)) {
                addMatch(stages.subList(0, at), (Stage.Match) stage, variables, false);
            }
        }
    }

    /** Positions in a path do not qualify, because removing an array element moves the later ones. */
    private static boolean requiresScalar(BsonDocument condition) {
        return condition.entrySet().stream()
                .allMatch(field -> !field.getKey().startsWith("$")
                        && !FieldPath.of(field.getKey()).hasIndex()
                        && ConditionRenamer.comparesWithScalars(field.getValue()));
    }

    /** A {@code guarded} condition stays behind every stage that removes documents; see {@link Filters#canFail}. */
    private static Placed place(List<Stage> stages, BsonDocument condition, boolean copyable, boolean guarded) {
        // An expression can fail on a document that an earlier stage or condition would have removed.
        int position = stages.size();
        BsonDocument moved = condition;
        for (boolean movable = position > 0 && !canFail(condition); movable && position > 0; ) {
            Cancellation.check();
            if (guarded
                    && (stages.get(position - 1) instanceof Stage.Match
                            || stages.get(position - 1) instanceof Stage.Unwind)) {
                break;
            }
            if (copyable
                    && stages.get(position - 1) instanceof Stage.UnionWith union
                    && union.pipeline().size() < MAX_UNION_STAGES
                    && Dependencies.ofMatch(moved).isPresent()) {
                stages.set(--position, filtered(union, moved));
                continue;
            }
            Optional<BsonDocument> earlier = before(stages.get(position - 1), moved);
            movable = earlier.isPresent();
            if (movable) {
                moved = earlier.get();
                position--;
            }
        }
        while (position < stages.size() && stages.get(position) instanceof Stage.Match) {
            position++;
        }
        return new Placed(position, moved);
    }

    /** A constant in such a condition can fail, so it passes only stages that neither remove nor add documents. */
    private static Placed placeAmongSameDocuments(List<Stage> stages, BsonDocument condition) {
        int position = earliest(
                stages,
                stage -> (isOneToOne(stage) || (stage instanceof Stage.Sort sort && sort.limit() == 0))
                        && before(stage, condition).equals(Optional.of(condition)));
        return new Placed(position, condition);
    }

    private static Stage filtered(Stage.UnionWith union, BsonDocument condition) {
        List<RawDocument> pipeline = new ArrayList<>(union.pipeline());
        pipeline.add(RawDocument.of(new BsonDocument("$match", condition)));
        BsonDocument source = new BsonDocument();
        union.from().ifPresent(name -> source.put("coll", new BsonString(name)));
        source.put(
                "pipeline",
                new BsonArray(pipeline.stream().map(RawDocument::toBson).toList()));
        return new Stage.UnionWith(union.from(), pipeline, union.outer(), source);
    }

    /** Returns the condition that gives the same result before a stage, if there is one. */
    private static Optional<BsonDocument> before(Stage stage, BsonDocument condition) {
        return Dependencies.ofMatch(condition)
                .filter(fields -> !fields.isEmpty())
                .flatMap(fields -> fields.stream().allMatch(field -> preserves(stage, field, condition))
                        ? Optional.of(condition)
                        : ConditionRenamer.before(stage, condition));
    }

    private static boolean canFail(BsonValue condition) {
        return condition instanceof BsonDocument document
                ? document.entrySet().stream()
                        .anyMatch(field -> field.getKey().equals("$expr")
                                ? !onlyCompares(field.getValue())
                                : canFail(field.getValue()))
                : condition.isArray() && condition.asArray().stream().anyMatch(Optimizer::canFail);
    }

    private static boolean onlyCompares(BsonValue expression) {
        if (expression instanceof BsonDocument call) {
            return call.size() == 1
                    && COMPARING_OPERATORS.contains(call.getFirstKey())
                    && call.values().stream()
                            .flatMap(arguments ->
                                    arguments.isArray() ? arguments.asArray().stream() : Stream.of(arguments))
                            .allMatch(Optimizer::onlyCompares);
        }
        if (expression instanceof BsonArray array) {
            // Building an array can exceed the memory limit.
            return array.isEmpty();
        }
        // System variables, which are in upper case, can be unavailable.
        return !(expression instanceof BsonString text
                && SYSTEM_VARIABLE.matcher(text.getValue()).lookingAt());
    }

    private static int earliest(List<Stage> stages, Predicate<Stage> passable) {
        int position = stages.size();
        while (position > 0 && passable.test(stages.get(position - 1))) {
            position--;
        }
        return position;
    }

    /** Whether a condition's test of a path gives the same result before the stage as after it. */
    private static boolean preserves(Stage stage, FieldPath path, BsonDocument condition) {
        return switch (PathEffect.of(stage, path)) {
            case UNCHANGED -> true;
            case CHANGED -> false;
            case VALUES_KEPT -> testsOnlyValues(condition, path);
        };
    }

    /** Whether no test of a path can tell a missing value from the absence of any. */
    private static boolean testsOnlyValues(BsonDocument condition, FieldPath path) {
        Cancellation.check();
        return condition.entrySet().stream().allMatch(field -> switch (field.getKey()) {
            case "$and", "$or", "$nor" ->
                field.getValue().asArray().stream().allMatch(branch -> testsOnlyValues(branch.asDocument(), path));

            default ->
                !field.getKey().equals(path.text())
                        || Filters.conjuncts(Filters.normalize(
                                        FilterParser.parseStored(new BsonDocument(field.getKey(), field.getValue()))))
                                .stream()
                                .allMatch(part -> Implication.requires(part, path));
        });
    }

    /** Moves a sort, with the skips and limits behind it, before the joins and projections that keep its fields. */
    private static void moveSort(List<Stage> stages, int at, Stage.Sort sort) {
        int end = at + 1;
        while (end < stages.size()
                && (stages.get(end) instanceof Stage.Skip || stages.get(end) instanceof Stage.Limit)) {
            end++;
        }
        boolean few = sort.limit() > 0 && sort.limit() <= MAX_EARLY_SORT;
        int start = earliest(
                stages.subList(0, at),
                stage -> isOneToOne(stage) && (few || stage.readsOthers()) && keepsOrder(stage, sort));
        Collections.rotate(stages.subList(start, end), end - at);
    }

    /**
     * Lets the planner run a limited sort that follows leading joins, projections and {@code $unwind} stages. The first n
     * results come from the first n documents that unwind to any.
     */
    private static void sortBeforeUnwinds(List<Stage> stages) {
        int at = (int) stages.stream().takeWhile(Stage.Match.class::isInstance).count();
        List<Stage> passed = stages.stream()
                .skip(at)
                .takeWhile(stage -> stage instanceof Stage.Unwind || isOneToOne(stage))
                .toList();
        int end = at + passed.size();
        if (end == stages.size()
                || !(stages.get(end) instanceof Stage.Sort sort)
                || sort.limit() == 0
                || sort.limit() > MAX_EARLY_SORT
                || passed.stream().allMatch(Optimizer::isOneToOne)
                || !passed.stream().allMatch(stage -> keepsOrder(stage, sort))) {
            return;
        }
        BsonArray dropped = new BsonArray();
        for (int i = 0; i < passed.size(); i++) {
            if (passed.get(i) instanceof Stage.Unwind(var path, var _, var keepsEmpty) && !keepsEmpty) {
                if (path.length() > 1
                        || passed.stream()
                                .limit(i)
                                .anyMatch(stage -> PathEffect.of(stage, path) != PathEffect.UNCHANGED)) {
                    // No filter predicts what is dropped. Sorting everything pays only if it saves joins.
                    if (passed.stream().anyMatch(Stage::readsOthers)) {
                        stages.set(end, new Stage.Limit(sort.limit()));
                        stages.add(at, new Stage.Sort(sort.by(), 0));
                    }
                    return;
                }
                NOT_UNWOUND.forEach(test -> dropped.add(new BsonDocument(path.text(), test)));
            }
        }
        stages.add(at, sort);
        if (!dropped.isEmpty()) {
            stages.addAll(
                    at, Pipeline.stage(new BsonDocument("$match", new BsonDocument("$nor", dropped)), Variables.NONE));
        }
    }

    private static boolean keepsOrder(Stage stage, Stage.Sort sort) {
        return sort.by().parts().stream().allMatch(part -> PathEffect.of(stage, part.path()) == PathEffect.UNCHANGED);
    }

    /** Returns a sort that keeps only the documents that a limited window stage needs, if its windows end near their document. */
    private static Optional<Stage.Sort> neededBy(Stage.WindowFields windows, List<Stage> following) {
        long limit = Pipeline.withLimit(new Stage.Sort(windows.order(), 0), following)
                .limit();
        long ahead = windows.outputs().stream()
                .mapToLong(output -> lookAhead(output.computation()))
                .reduce(0, Math::max);
        return windows.partition() instanceof Expression.Literal
                        && !windows.order().isEmpty()
                        && limit > 0
                        && Math.max(limit, ahead) < Integer.MAX_VALUE
                ? Optional.of(new Stage.Sort(windows.order(), limit + ahead))
                : Optional.empty();
    }

    private static long lookAhead(Stage.WindowFields.Computation computation) {
        return switch (computation) {
            case Stage.WindowFields.Rank _, Stage.WindowFields.MovingAverage _ -> 0;
            case Stage.WindowFields.Shift shift -> shift.by();
            case Stage.WindowFields.Filled filled when filled.method() == Stage.Fill.Method.LOCF -> 0;
            case Stage.WindowFields.Over(var _, Stage.WindowFields.DocumentOffsets window) -> window.upper();
            default -> Long.MAX_VALUE;
        };
    }

    private static boolean isOneToOne(Stage stage) {
        return stage instanceof Stage.Project
                || stage instanceof Stage.ReplaceRoot
                || stage instanceof Stage.Lookup
                || stage instanceof Stage.GraphLookup;
    }

    /** Projects before a stage that copies or buffers documents, directly after the part that the planner runs. */
    private static void dropUnusedFields(List<Stage> stages) {
        int at = 0;
        while (at < stages.size() && stages.get(at) instanceof Stage.Match) {
            at++;
        }
        boolean worthwhile = at < stages.size()
                && switch (stages.get(at)) {
                    case Stage.Unwind _ -> !isGroupedAsRows(stages.subList(at, stages.size()));
                    case Stage.Lookup _,
                            Stage.GraphLookup _,
                            Stage.WindowFields _,
                            Stage.Densify _,
                            Stage.BucketAuto _,
                            Stage.Facet _ -> true;
                    default -> false;
                };
        Optional<Set<String>> fields =
                worthwhile ? Dependencies.of(stages.subList(at, stages.size())) : Optional.empty();
        if (fields.isPresent() && fields.get().stream().noneMatch(field -> field.startsWith("$"))) {
            BsonDocument kept = new BsonDocument("_id", BsonBoolean.TRUE);
            fields.get().forEach(field -> kept.put(field, BsonBoolean.TRUE));
            stages.addAll(at, Pipeline.stage(new BsonDocument("$project", kept), Variables.NONE));
        }
    }

    /** Whether the documents reach a {@code $group} without being encoded. */
    private static boolean isGroupedAsRows(List<Stage> stages) {
        return stages.stream()
                .dropWhile(stage ->
                        stage instanceof Stage.Unwind || stage instanceof Stage.Match || stage instanceof Stage.Project)
                .limit(1)
                .anyMatch(Stage.Group.class::isInstance);
    }
}
