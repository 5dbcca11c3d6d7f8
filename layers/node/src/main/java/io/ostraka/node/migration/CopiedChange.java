package io.ostraka.node.migration;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import org.jspecify.annotations.NullMarked;

/** A change that a migration or resharding recipient receives from a donor. */
@NullMarked
public sealed interface CopiedChange {
    /** Inserts or replaces a document. */
    record Put(RawDocument document) implements CopiedChange {}

    /** Deletes the donor's documents with this {@code _id} from the copy. Decoding could change its bytes. */
    record Delete(RawCursor id) implements CopiedChange {}
}
