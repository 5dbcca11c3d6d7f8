package io.ostraka.query.analysis;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.bson.ValueOrder;
import io.ostraka.core.path.FieldPath;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.filter.FilterBounds;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.bson.BsonDocument;
import org.bson.BsonNull;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Infers from an update's text which paths it may change. */
@NullMarked
public final class AssignedPaths {
    private AssignedPaths() {}

    /**
     * Returns the paths that an update assigns, except those set to the value that the filter requires. For a
     * replacement, only a change to a field that the filter requires can be seen.
     */
    public static List<FieldPath> of(BsonValue update, Filter filter) {
        Map<FieldPath, BsonValue> matched = FilterBounds.equalities(filter);
        List<FieldPath> paths = new ArrayList<>();
        if (isReplacement(update)) {
            RawDocument replacement = RawDocument.of(update.asDocument());
            matched.forEach((path, before) -> {
                RawCursor after = path.find(replacement);
                if (!ValueOrder.equal(before, after == null ? BsonNull.VALUE : after.value())) {
                    paths.add(path);
                }
            });
        } else {
            elements(update)
                    .forEach(step -> step.asDocument()
                            .forEach((operator, argument) -> collect(operator, argument, matched, paths)));
        }
        return paths.stream().filter(path -> !path.first().equals("_id")).toList();
    }

    public static boolean includes(List<FieldPath> assigned, FieldPath field) {
        return assigned.stream().anyMatch(path -> path.isPrefixOf(field) || field.isPrefixOf(path));
    }

    static boolean isReplacement(BsonValue update) {
        return update instanceof BsonDocument document
                && !document.isEmpty()
                && !document.getFirstKey().startsWith("$");
    }

    private static void collect(
            String operator, BsonValue argument, Map<FieldPath, BsonValue> matched, List<FieldPath> paths) {
        if (operator.equals("$unset") && !argument.isDocument()) {
            elements(argument)
                    .forEach(name -> paths.add(FieldPath.of(name.asString().getValue())));
        } else if (argument.isDocument() && !operator.equals("$setOnInsert") && !operator.equals("$project")) {
            argument.asDocument().forEach((name, value) -> {
                BsonValue before = matched.get(FieldPath.of(name));
                if (!operator.equals("$set") || before == null || !ValueOrder.equal(before, value)) {
                    paths.add(FieldPath.of(name));
                }
                if (operator.equals("$rename")) {
                    paths.add(FieldPath.of(value.asString().getValue()));
                }
            });
        }
    }

    private static List<BsonValue> elements(BsonValue value) {
        return value.isArray() ? value.asArray() : List.of(value);
    }
}
