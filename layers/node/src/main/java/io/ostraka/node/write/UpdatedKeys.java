package io.ostraka.node.write;

import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * A document's keys before and after an update, in the order of its collection's indexes. An index that the update does not
 * affect can be empty in both lists, so they serve only to replace the record in place.
 */
@NullMarked
public record UpdatedKeys(List<DocumentKeys> before, List<DocumentKeys> after) {}
