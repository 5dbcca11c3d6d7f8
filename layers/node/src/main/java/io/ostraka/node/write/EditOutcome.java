package io.ostraka.node.write;

import io.ostraka.core.bson.RawDocument;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * The result of an update or delete statement.
 *
 * @param matched the number of matching documents; 0 for an upsert that inserted
 * @param modified the number of documents changed or deleted
 * @param upserted the document that an upsert inserted
 * @param before the pre-image of a single-document write
 * @param after the post-image of a single-document write or upsert
 */
@NullMarked
public record EditOutcome(
        long matched,
        long modified,
        Optional<RawDocument> upserted,
        Optional<RawDocument> before,
        Optional<RawDocument> after) {
    public static final EditOutcome NOTHING =
            new EditOutcome(0, 0, Optional.empty(), Optional.empty(), Optional.empty());

    /** The result of an upsert that inserted a document. */
    public EditOutcome(RawDocument inserted) {
        this(0, 0, Optional.of(inserted), Optional.empty(), Optional.of(inserted));
    }
}
