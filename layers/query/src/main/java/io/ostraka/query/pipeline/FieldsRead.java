package io.ostraka.query.pipeline;

import io.ostraka.core.path.FieldPath;
import io.ostraka.query.expression.Expression;
import io.ostraka.query.stage.Stage;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The fields a pipeline looks at, where they are known and a missing one counts as null: an index that has them can stand
 * for the documents, though its keys do not tell null from missing.
 */
final class FieldsRead {
    /** Those that pass over null as over what is missing. Others give what they met, and would give null. */
    private static final Set<String> ALIKE =
            Set.of("$sum", "$avg", "$min", "$max", "$count", "$stdDevPop", "$stdDevSamp");

    private FieldsRead() {}

    /** @return empty where it cannot be said, or where whole documents are needed */
    static Optional<Set<FieldPath>> of(List<Stage> stages) {
        if (stages.isEmpty()
                || !(stages.getFirst() instanceof Stage.Group group)
                || group.part() == Stage.Group.Part.COMBINE) {
            return Optional.empty();
        }
        Set<FieldPath> fields = new HashSet<>();
        boolean known = isKnown(group.id(), fields); // no value is a null _id
        for (Stage.Accumulated each : group.fields()) {
            known &= ALIKE.contains(each.kind().name()) && isKnown(each.input(), fields);
        }
        return known ? Optional.of(fields) : Optional.empty();
    }

    private static boolean isKnown(Expression value, Set<FieldPath> fields) {
        if (value instanceof Expression.Field(var path)) {
            fields.add(path);
            return true;
        }
        return value instanceof Expression.Literal;
    }
}
