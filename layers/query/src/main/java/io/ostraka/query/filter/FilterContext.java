package io.ostraka.query.filter;

import io.ostraka.query.expression.Variables;

/**
 * Where a part of a filter is read.
 *
 * @param depth how many operators are around it
 * @param variables that expressions may use
 * @param stored whether the filter comes from the catalog, where an earlier release may have accepted it
 * @param allowsWhere whether this is the top-level document of a query's filter
 */
record FilterContext(int depth, Variables variables, boolean stored, boolean allowsWhere) {
    static final FilterContext TOP = top(Variables.NONE);

    static FilterContext top(Variables variables) {
        return new FilterContext(0, variables, false, false);
    }

    FilterContext deeper() {
        return new FilterContext(depth + 1, variables, stored, allowsWhere);
    }

    /** Returns the context of the conditions on one field. */
    FilterContext inField() {
        return new FilterContext(depth + 1, variables, stored, false);
    }
}
