package io.ostraka.query.pipeline;

import io.ostraka.core.time.Cancellation;
import io.ostraka.query.expression.Expression;
import io.ostraka.query.plan.GroupSkipPlanner;
import io.ostraka.query.projection.Projection;
import io.ostraka.query.stage.Stage;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Rewrites a match condition on a stage's output as the equivalent condition on its input. */
@NullMarked
final class ConditionRenamer {
    private static final Set<String> LOGICAL = Set.of("$and", "$or", "$nor");
    private static final Set<String> COMPARISONS = Set.of("$eq", "$gt", "$gte", "$lt", "$lte");

    /** Each renamed condition gets a copy of the input field's name. */
    private static final int MAX_NAME_LENGTH = 128;

    private ConditionRenamer() {}

    /** Returns empty unless the stage copies each of the condition's fields from a top-level input field. */
    static Optional<BsonDocument> before(Stage stage, BsonDocument condition) {
        return switch (stage) {
            case Stage.Project project -> rename(condition, (path, _) -> projected(project.projection(), path));
            case Stage.Group group
            when group.part() == Stage.Group.Part.WHOLE ->
                rename(
                        condition,
                        (path, test) -> comparesWithScalars(test) ? grouped(group.id(), path) : Optional.empty());
            default -> Optional.empty();
        };
    }

    private static Optional<BsonDocument> rename(
            BsonDocument condition, BiFunction<String, BsonValue, Optional<String>> inputPath) {
        BsonDocument renamed = new BsonDocument();
        for (Map.Entry<String, BsonValue> field : condition.entrySet()) {
            if (LOGICAL.contains(field.getKey())) {
                BsonArray branches = new BsonArray();
                for (BsonValue branch : field.getValue().asArray()) {
                    rename(branch.asDocument(), inputPath).ifPresent(branches::add);
                }
                if (branches.size() < field.getValue().asArray().size()) {
                    return Optional.empty();
                }
                renamed.put(field.getKey(), branches);
                continue;
            }
            Optional<String> path = field.getKey().startsWith("$")
                    ? Optional.empty()
                    : inputPath.apply(field.getKey(), field.getValue());
            // Two output fields can be copies of the same input field.
            if (path.isEmpty() || renamed.containsKey(path.get())) {
                return Optional.empty();
            }
            renamed.put(path.get(), field.getValue());
        }
        return Optional.of(renamed);
    }

    private static Optional<String> projected(Projection projection, String path) {
        String first = path.split("\\.", -1)[0];
        return switch (projection.root().fields().get(first)) {
            case null -> Optional.of(path).filter(_ -> projection.mode() == Projection.Mode.EXCLUSION);
            case Projection.Keep _ -> Optional.of(path);
            case Projection.Computed computed -> copied(computed.expression(), first, path);
            default -> Optional.empty();
        };
    }

    private static Optional<String> grouped(Expression id, String path) {
        if (id instanceof Expression.ObjectOf(var fields)) {
            Cancellation.checkBefore(fields.size());
        }
        return id instanceof Expression.ObjectOf compound
                ? compound.fields().stream()
                        .flatMap(field ->
                                copied(GroupSkipPlanner.withoutNullDefault(field.value()), "_id." + field.name(), path)
                                        .stream())
                        .findFirst()
                : copied(id, "_id", path);
    }

    /** A dotted source does not qualify, because expressions and filters traverse arrays differently. */
    private static Optional<String> copied(Expression source, String target, String path) {
        return source instanceof Expression.Field field
                        && field.path().length() == 1
                        && field.path().text().length() <= MAX_NAME_LENGTH
                        && (path.equals(target) || path.startsWith(target + "."))
                ? Optional.of(field.path().text() + path.substring(target.length()))
                : Optional.empty();
    }

    /**
     * Whether a test only compares with scalars other than null. It then gives one result for all values of a group,
     * such as 1 and 1.0, or null and a missing field.
     */
    static boolean comparesWithScalars(BsonValue test) {
        if (!(test instanceof BsonDocument operators)) {
            return isPlainScalar(test);
        }
        return !operators.isEmpty()
                && operators.entrySet().stream()
                        .allMatch(operator -> operator.getKey().equals("$in")
                                ? operator.getValue().asArray().stream().allMatch(ConditionRenamer::isPlainScalar)
                                : COMPARISONS.contains(operator.getKey()) && isPlainScalar(operator.getValue()));
    }

    private static boolean isPlainScalar(BsonValue value) {
        return switch (value.getBsonType()) {
            case INT32, INT64, DOUBLE, DECIMAL128, STRING, OBJECT_ID, BOOLEAN, DATE_TIME, TIMESTAMP, BINARY -> true;
            default -> false;
        };
    }
}
