package io.ostraka.core.column;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.RecordId;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Measurements of one series in time order, stored as columns. Thread-safe. */
@NullMarked
public interface ColumnBlock {
    int rows();

    RecordId id(int row);

    /** Returns the first field with a name, or null if no row has it. */
    @Nullable
    Column column(String name);

    /** Returns a reader of rows that decodes only the selected top-level fields. The reader is not thread-safe. */
    IntFunction<RawDocument> reader(Predicate<String> fields);

    /** Estimates the heap that the block takes once all its columns are decoded. */
    int heapBytes();
}
