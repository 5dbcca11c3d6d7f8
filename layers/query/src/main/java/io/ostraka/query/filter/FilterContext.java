package io.ostraka.query.filter;

import io.ostraka.query.expression.Variables;

/**
 * Where a part of a filter is read.
 *
 * @param depth how many operators are around it
 * @param variables that expressions may use
 * @param stored whether the filter comes from the catalog, where an earlier release may have accepted it
 */
record FilterContext(int depth, Variables variables, boolean stored) {
    static final FilterContext TOP = top(Variables.NONE);

    static FilterContext top(Variables variables) {
        return new FilterContext(0, variables, false);
    }

    FilterContext deeper() {
        return new FilterContext(depth + 1, variables, stored);
    }
}
