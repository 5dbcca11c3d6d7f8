package io.ostraka.query.pipeline;

import io.ostraka.query.expression.Variables;
import io.ostraka.query.projection.Projection;
import io.ostraka.query.stage.Stage;
import java.util.ArrayList;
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

/** Moves filters, limits and projections towards the start of a pipeline, where indexes and shard targeting can use them. */
@NullMarked
final class Optimizer {
    private static final Set<String> COMPARING_OPERATORS =
            Set.of("$and", "$or", "$not", "$eq", "$ne", "$gt", "$gte", "$lt", "$lte");
    private static final Pattern SYSTEM_VARIABLE = Pattern.compile("\\$\\$[A-Z]");

    private record Placed(int position, BsonDocument condition) {}

    private Optimizer() {}

    static List<Stage> optimize(List<Stage> stages, Variables variables) {
        List<Stage> result = new ArrayList<>();
        for (Stage stage : stages) {
            switch (stage) {
                case Stage.Match match -> addMatch(result, match, variables);
                case Stage.Limit _, Stage.Skip _ -> result.add(earliest(result, Optimizer::isOneToOne), stage);

                default -> result.add(stage);
            }
        }
        for (int i = 0; i < result.size(); i++) {
            if (result.get(i) instanceof Stage.Sort sort && sort.limit() == 0) {
                result.set(i, Pipeline.withLimit(sort, result.subList(i + 1, result.size())));
            }
        }
        dropUnusedFields(result);
        return result;
    }

    /** Places each condition of a match as early as it can run. */
    private static void addMatch(List<Stage> stages, Stage.Match match, Variables variables) {
        NavigableMap<Integer, BsonArray> byPosition = new TreeMap<>();
        boolean renamed = false;
        for (BsonDocument condition : conditions(match.source()).toList()) {
            Placed placed = place(stages, condition);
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

    private static Stream<BsonDocument> conditions(BsonDocument match) {
        return match.entrySet().stream()
                .flatMap(field -> field.getKey().equals("$and")
                        ? field.getValue().asArray().stream().flatMap(each -> conditions(each.asDocument()))
                        : Stream.of(new BsonDocument(field.getKey(), field.getValue())));
    }

    private static Placed place(List<Stage> stages, BsonDocument condition) {
        // An expression can fail on a document that an earlier stage or condition would have removed.
        int position = stages.size();
        BsonDocument moved = condition;
        for (boolean movable = position > 0 && !canFail(condition); movable && position > 0; ) {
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

    /** Returns the condition that gives the same result before a stage, if there is one. */
    private static Optional<BsonDocument> before(Stage stage, BsonDocument condition) {
        return Dependencies.ofMatch(condition)
                .filter(fields -> !fields.isEmpty())
                .flatMap(fields -> fields.stream().allMatch(field -> preserves(stage, field))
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
                    && call.values().stream().allMatch(Optimizer::onlyCompares);
        }
        if (expression instanceof BsonArray arguments) {
            return arguments.stream().allMatch(Optimizer::onlyCompares);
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

    /** Whether filtering by the field gives the same result before the stage as after it. */
    private static boolean preserves(Stage stage, String field) {
        return switch (stage) {
            case Stage.Match _ -> true;
            case Stage.Sort sort -> sort.limit() == 0;
            case Stage.Project project -> {
                Projection.Node node = project.projection().root().fields().get(field);
                yield node == null
                        ? project.projection().mode() == Projection.Mode.EXCLUSION
                        : node instanceof Projection.Keep;
            }
            case Stage.Unwind unwind ->
                !unwind.path().first().equals(field)
                        && unwind.indexField()
                                .filter(path -> path.first().equals(field))
                                .isEmpty();
            case Stage.Lookup lookup -> !lookup.as().first().equals(field);
            case Stage.GraphLookup lookup -> !lookup.as().first().equals(field);
            default -> false;
        };
    }

    private static boolean isOneToOne(Stage stage) {
        return stage instanceof Stage.Project || stage instanceof Stage.ReplaceRoot || stage instanceof Stage.Lookup;
    }

    /** Projects before a stage that copies or buffers documents, directly after the part that the planner runs. */
    private static void dropUnusedFields(List<Stage> stages) {
        int at = 0;
        while (at < stages.size() && stages.get(at) instanceof Stage.Match) {
            at++;
        }
        boolean worthwhile = at < stages.size()
                && switch (stages.get(at)) {
                    case Stage.Unwind _, Stage.Lookup _, Stage.WindowFields _, Stage.Facet _ -> true;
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
}
