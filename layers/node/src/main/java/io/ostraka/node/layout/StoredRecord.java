package io.ostraka.node.layout;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.RecordId;
import org.jspecify.annotations.NullMarked;

/** A document and the ID of its record. */
@NullMarked
public record StoredRecord(RecordId id, RawDocument document) {}
