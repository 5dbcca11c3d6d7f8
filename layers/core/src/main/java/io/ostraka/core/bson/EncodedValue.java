package io.ostraka.core.bson;

import org.jspecify.annotations.NullMarked;

/** A read-only document or array that decodes a part each time it is read. {@link Views} creates it. Not thread-safe. */
@NullMarked
public sealed interface EncodedValue permits EncodedDocument, EncodedArray {
    RawDocument raw();

    /** The number of fields or elements. */
    int size();

    /** The heap that the fields or elements occupy once they are all read. */
    long partsHeapBytes();

    /** Measures the value at the first call. */
    Views.Extent extent();
}
