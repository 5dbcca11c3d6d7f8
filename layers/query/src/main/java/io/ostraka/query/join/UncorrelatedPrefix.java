package io.ostraka.query.join;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.query.stage.Stage;
import java.util.Set;
import org.bson.BsonNumber;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** Finds the leading stages of a {@code $lookup} that are worth running only once, because they use none of its variables. */
@NullMarked
final class UncorrelatedPrefix {
    private static final Set<String> REDUCING =
            Set.of("$bucket", "$bucketAuto", "$count", "$facet", "$group", "$sortByCount");
    private static final int MAX_LIMIT = 1_000;

    private UncorrelatedPrefix() {}

    /** Returns their number. They end with a stage that reduces its input; after any other, an index may serve the variables. */
    static int length(Stage.Lookup stage) {
        if (stage.equality().isPresent() || stage.let().isEmpty() || !JoinKey.canRunApart(stage)) {
            return 0;
        }
        int length = 0;
        for (int i = 0; i < stage.pipeline().size(); i++) {
            RawDocument each = stage.pipeline().get(i);
            if (usesAny(each, stage.let().keySet())) {
                break;
            }
            if (REDUCING.contains(each.firstName())
                    || (each.get("$limit") instanceof BsonNumber limit && limit.longValue() <= MAX_LIMIT)) {
                length = i + 1;
            }
        }
        return length;
    }

    static boolean usesAny(RawDocument container, Set<String> variables) {
        for (RawCursor value = container.cursor(); value.next(); ) {
            if ((value.isDocument() || value.isArray())
                    ? usesAny(value.document(), variables)
                    : value.value() instanceof BsonString text
                            && text.getValue().startsWith("$$")
                            && variables.contains(text.getValue().substring(2).split("\\.", 2)[0])) {
                return true;
            }
        }
        return false;
    }
}
