package io.ostraka.storage.column;

import io.ostraka.core.column.Column;
import java.util.Arrays;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Documents as columns, and for each row a shape that lists its columns in order. Thread-safe. */
@NullMarked
final class Table {
    private final Lazy<Dictionary> shapes;
    private final StoredColumn[] columns;

    Table(Input in, int rows, KeyColumns keys) {
        Input section = in.section();
        shapes = new Lazy<>(() -> Dictionary.read(section.copy(), rows));
        columns = new StoredColumn[in.count()];
        Arrays.setAll(columns, _ -> new StoredColumn(in.sized(), in.section(), rows, keys));
    }

    @Nullable
    Column column(String name) {
        for (StoredColumn column : columns) {
            if (column.name().equals(name)) {
                return column;
            }
        }
        return null;
    }

    boolean[] select(Predicate<String> fields) {
        boolean[] selected = new boolean[columns.length];
        for (int i = 0; i < selected.length; i++) {
            selected[i] = fields.test(columns[i].name());
        }
        return selected;
    }

    /** Appends a row as a document of the selected columns, or of all. */
    void write(Output out, int row, boolean @Nullable [] selected) {
        int start = out.size();
        out.fixed(0, Integer.BYTES);
        byte[] shape = shapes.get().get(row);
        for (int i = 0; i < shape.length; i += Short.BYTES) {
            int column = (shape[i] & 0xFF) | ((shape[i + 1] & 0xFF) << Byte.SIZE);
            if (selected == null || selected[column]) {
                columns[column].write(out, row);
            }
        }
        out.put(0);
        out.setInt(start, out.size() - start);
    }
}
