package io.ostraka.undo.moment;

import io.ostraka.backup.archive.RequestedTime;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/**
 * A DDL operation, or a run of writes of one kind to one collection.
 *
 * @param count the number of documents written; 0 for a DDL operation
 */
@NullMarked
record Moment(String operation, String namespace, BsonTimestamp first, BsonTimestamp last, long count) {
    Moment plus(Moment other) {
        return new Moment(
                operation,
                namespace,
                Collections.min(List.of(first, other.first)),
                Collections.max(List.of(last, other.last)),
                count + other.count);
    }

    /** Returns the options that undo it. */
    String options() {
        return "--time " + new RequestedTime.ClusterTime(new BsonTimestamp(first.getValue() - 1))
                + (count == 0 ? "" : " --until " + new RequestedTime.ClusterTime(last));
    }

    String description() {
        String documents = String.format(Locale.ROOT, ", %,d document%s", count, count == 1 ? "" : "s");
        return operation + " " + namespace + (count == 0 ? "" : documents);
    }
}
