package io.ostraka.node.layout;

import io.ostraka.core.bson.RawDocument;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Receives the documents of a scan until it is full. */
@NullMarked
public interface DocumentBatch {
    /** Advances to a position, and adds its document if there is one. Returns whether the batch has room for more. */
    boolean add(byte[] position, Optional<RawDocument> document);

    long bytesLeft();
}
