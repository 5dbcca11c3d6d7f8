package io.ostraka.node.migration;

import io.ostraka.core.bson.RawDocument;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** A change that a migration or resharding recipient receives from a donor. */
@NullMarked
public sealed interface CopiedChange {
    /** Inserts or replaces a document. */
    record Put(RawDocument document) implements CopiedChange {}

    /** Deletes the donor's documents with this {@code _id} from the copy. */
    record Delete(BsonValue id) implements CopiedChange {}
}
