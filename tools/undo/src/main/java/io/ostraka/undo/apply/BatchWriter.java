package io.ostraka.undo.apply;

import io.ostraka.undo.plan.Batch;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** Applies changes, each only if the document that it expects is still stored. Idempotent. */
@NullMarked
interface BatchWriter {
    /** Returns the reason for each change that it did not apply, by its position in the batch. */
    Map<Integer, String> write(Batch batch);
}
