package io.ostraka.core.column;

import io.ostraka.core.bson.RawDocument;
import org.jspecify.annotations.NullMarked;

/** One top-level field of a {@link ColumnBlock}. Its values are decoded on first use. Thread-safe. */
@NullMarked
public interface Column {
    /** The type of a row that lacks the field. */
    byte MISSING = 0;

    byte DOUBLE = 0x01;
    byte DATE = 0x09;
    byte INT32 = 0x10;
    byte INT64 = 0x12;

    /** Whether all rows hold the same bytes. Decodes nothing. */
    boolean isConstant();

    /** A lower bound of the numbers, or NaN if a row holds a decimal, NaN or an array. Decodes nothing. */
    double minimum();

    /** An upper bound of the numbers, or NaN if {@link #minimum} is. */
    double maximum();

    /** Returns each row's BSON type. The caller must not modify the array. */
    byte[] types();

    /**
     * Returns each row's integer, date or bits of a double. Other types have a code below the number of rows. Equal types and
     * codes imply equal values. The caller must not modify the array.
     */
    long[] codes();

    /** Returns a document with only this field of a row, which is empty if the row lacks it. */
    RawDocument document(int row);
}
