package io.ostraka.storage;

import org.jspecify.annotations.NullMarked;

/** Follows the writes of an {@link Engine}. */
@NullMarked
interface WriteListener {
    /** Called after the batch is visible. */
    void wrote(Batch batch);

    void storeReplaced();
}
