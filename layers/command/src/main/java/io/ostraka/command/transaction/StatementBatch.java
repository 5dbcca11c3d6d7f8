package io.ostraka.command.transaction;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Tells a shard that an internal transaction carries many statements of a client's batch. The shard then does not stop at each statement
 * that changes a global index, because the router writes all entries together.
 *
 * @param ordered whether every error ends the batch
 * @param steps for each statement of the request, the step that orders its change events among those of the other shards; can be empty
 */
@NullMarked
public record StatementBatch(boolean ordered, List<Integer> steps) {
    private static final String FIELD = "batch";

    public static Optional<StatementBatch> of(Operation operation) {
        Optional<RawCursor> field = ParticipantOptions.extra(operation, FIELD);
        if (field.isEmpty()) {
            return Optional.empty();
        }
        RawDocument batch = field.get().document();
        List<Integer> steps = new ArrayList<>();
        for (RawCursor step = batch.find("steps").document().cursor(); step.next(); ) {
            steps.add(step.int32());
        }
        return Optional.of(new StatementBatch(batch.get("ordered").asBoolean().getValue(), steps));
    }

    void addTo(RawBuilder options) {
        options.openDocument(FIELD).put("ordered", ordered).openArray("steps");
        for (int i = 0; i < steps.size(); i++) {
            options.put(Integer.toString(i), steps.get(i).intValue());
        }
        options.close().close();
    }

    /** Whether the transaction goes on after a statement's error. Applications expect these errors, and they precede any change. */
    public boolean skips(CommandException error) {
        return !ordered
                && (error.code() == ErrorCode.DUPLICATE_KEY || error.code() == ErrorCode.DOCUMENT_VALIDATION_FAILURE);
    }
}
