package io.ostraka.undo.plan;

import org.jspecify.annotations.NullMarked;

/** What the user says about documents with an equal {@code _id} and different shard keys. */
@NullMarked
public enum EqualIds {
    /** Nothing, so a document outside the filter is never written for the sake of one with another shard key. */
    UNKNOWN,
    /** They are one document, whose shard key has changed. */
    SAME_DOCUMENT,
    /** They are unrelated, because no document changes its shard key. */
    DIFFERENT_DOCUMENTS
}
