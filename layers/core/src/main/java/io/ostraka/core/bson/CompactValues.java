package io.ostraka.core.bson;

import org.bson.BsonArray;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Decodes values for reading only. In a large array, the documents stay {@linkplain EncodedDocument encoded}. */
@NullMarked
public final class CompactValues {
    /** A smaller value is decoded whole, which is faster to read repeatedly. */
    private static final int LARGE_BYTES = 256 << 10;

    private CompactValues() {}

    /** Decodes a value. The caller accounts for its {@link #heapBytes}. */
    public static BsonValue decode(RawCursor value) {
        if (!isLarge(value)) {
            return value.value();
        }
        if (value.isDocument()) {
            RepeatedFields fields = new RepeatedFields();
            for (RawCursor field = value.document().cursor(); field.next(); ) {
                fields.add(field.name(), decode(field));
            }
            return fields;
        }
        BsonArray array = new BsonArray();
        for (RawCursor element = value.document().cursor(); element.next(); ) {
            array.add(staysEncoded(element) ? new EncodedDocument(element.document()) : decode(element));
        }
        return array;
    }

    /** The heap that the result of {@link #decode} occupies. */
    public static long heapBytes(RawCursor value) {
        if (!isLarge(value)) {
            return Decoding.heapBytes(value);
        }
        long total = 0;
        for (RawCursor element = value.document().cursor(); element.next(); ) {
            if (value.isDocument()) {
                total += Decoding.FIELD_BYTES + element.nameLength() + heapBytes(element);
            } else {
                total += staysEncoded(element)
                        ? EncodedDocument.OVERHEAD_BYTES + element.valueSize()
                        : heapBytes(element);
            }
        }
        return total;
    }

    private static boolean isLarge(RawCursor value) {
        return (value.isDocument() || value.isArray()) && value.valueSize() > LARGE_BYTES;
    }

    private static boolean staysEncoded(RawCursor element) {
        return element.isDocument() && !isLarge(element);
    }
}
