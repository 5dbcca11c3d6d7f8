package io.ostraka.query.column;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.column.Column;
import io.ostraka.core.column.ColumnBlock;
import io.ostraka.query.filter.DocumentTest;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.filter.FilterCompiler;
import io.ostraka.query.filter.ValueTest;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.value.ColumnValues;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;

/** A condition on one top-level field that cannot fail. It is decided by a block's summary, by numbers, or once for each value. */
@NullMarked
final class ColumnCondition {
    private static final int MEMO_BITS = 6;

    private final String field;
    private final DocumentTest test;
    /** NaN unless the condition compares the field with an integer or double. */
    private final double operand;

    private final boolean acceptsLower;
    private final boolean acceptsHigher;
    private final int[] testedRows = new int[1 << MEMO_BITS];
    private final boolean[] results = new boolean[1 << MEMO_BITS];

    ColumnCondition(String field, Filter filter, RunContext context) {
        this.field = field;
        test = FilterCompiler.compile(filter, context);
        if (filter instanceof Filter.Field(var path, ValueTest.Compare(var comparison, var value))
                && path.length() == 1
                && (value.isInt32() || value.isInt64() || value.isDouble())) {
            operand = value.asNumber().doubleValue();
            acceptsLower = comparison == ValueTest.Comparison.LESS || comparison == ValueTest.Comparison.LESS_OR_EQUAL;
            acceptsHigher = !acceptsLower && comparison != ValueTest.Comparison.EQUAL;
        } else {
            operand = Double.NaN;
            acceptsLower = false;
            acceptsHigher = false;
        }
    }

    /** Whether no row can match. Decodes nothing. */
    boolean excludes(ColumnBlock block) {
        Column column = block.column(field);
        if (column == null || column.isConstant()) {
            return !test.test(column == null ? RawDocument.EMPTY : column.document(0));
        }
        return (!acceptsLower && column.maximum() < operand) || (!acceptsHigher && column.minimum() > operand);
    }

    /** Keeps the matching rows of a block that is not excluded, and returns their number. */
    int select(ColumnBlock block, int[] rows, int count) {
        Column column = block.column(field);
        if (count == 0 || column == null || column.isConstant()) {
            return count;
        }
        byte[] types = column.types();
        long[] codes = column.codes();
        Arrays.fill(testedRows, -1);
        int kept = 0;
        for (int i = 0; i < count; i++) {
            int row = rows[i];
            double number = ColumnValues.approximate(types[row], codes[row]);
            rows[kept] = row;
            if (number < operand) {
                kept += acceptsLower ? 1 : 0;
            } else if (number > operand) {
                kept += acceptsHigher ? 1 : 0;
            } else {
                int slot = hash(codes[row], MEMO_BITS);
                int tested = testedRows[slot];
                if (tested < 0 || types[tested] != types[row] || codes[tested] != codes[row]) {
                    testedRows[slot] = row;
                    results[slot] = test.test(column.document(row));
                }
                kept += results[slot] ? 1 : 0;
            }
        }
        return kept;
    }

    static int hash(long code, int bits) {
        return (int) ((code * 0x9E3779B97F4A7C15L) >>> (Long.SIZE - bits));
    }
}
