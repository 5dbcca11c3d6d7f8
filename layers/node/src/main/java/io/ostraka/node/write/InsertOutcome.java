package io.ostraka.node.write;

import io.ostraka.core.bson.RawDocument;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * The result of an insert.
 *
 * @param inserted the number of documents stored
 * @param last the last document, as stored
 * @param errors the write errors in order; an ordered insert stops at the first
 */
@NullMarked
public record InsertOutcome(int inserted, Optional<RawDocument> last, List<WriteError> errors) {}
