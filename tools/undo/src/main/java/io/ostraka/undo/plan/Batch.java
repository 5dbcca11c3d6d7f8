package io.ostraka.undo.plan;

import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * The changes of one transaction, in an order that violates no unique index.
 *
 * @param swapsKeys whether they exchange unique keys, so that all documents must be deleted before any is stored
 */
@NullMarked
public record Batch(List<Change> changes, boolean swapsKeys) {
    /** The application's writes to these documents wait for the transaction. */
    static final int MAX_CHANGES = 500;

    public static final int MAX_BYTES = 2 << 20;
}
