package io.ostraka.query.value;

import io.ostraka.core.bson.Decoding;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.memory.MemoryAccount;
import java.util.function.BooleanSupplier;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Reserves memory before stored data is decoded outside an expression. It can take fifteen times its encoded size. */
@NullMarked
public final class StoredValues {
    private StoredValues() {}

    /** Decodes a value, or throws ExceededMemoryLimit. The request stays charged for its largest value. */
    public static BsonValue decode(RawCursor value) {
        if (value.valueSize() > MemoryAccount.EXEMPT_BYTES) {
            MemoryAccount.current().holdExpansion(Decoding.announce(Decoding.heapBytes(value)));
        }
        return value.value();
    }

    /** Charges the request for a document that will be decoded whole. */
    public static void reserve(RawDocument document) {
        if (document.size() > MemoryAccount.EXEMPT_BYTES) {
            MemoryAccount.current().holdExpansion(Decoding.announce(Decoding.heapBytes(document, false)));
        }
    }

    /** Runs a predicate that decodes a document or array, converts it once and keeps neither form. */
    public static boolean test(RawDocument container, boolean array, BooleanSupplier predicate) {
        if (container.size() > MemoryAccount.EXEMPT_BYTES) {
            MemoryAccount.current().holdDecoded(Decoding.heapBytes(container, array));
        }
        return predicate.getAsBoolean();
    }
}
