package io.ostraka.undo.plan;

import io.ostraka.core.bson.RawDocument;
import org.jspecify.annotations.NullMarked;

/** Receives the result of a comparison. */
@NullMarked
public interface ChangeSink {
    /** {@code position} orders the changes that do not depend on each other. */
    void add(Change change, long position);

    /** Reports a document that is left as it is. */
    void skip(RawDocument document, String reason);
}
