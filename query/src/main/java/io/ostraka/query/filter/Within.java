package io.ostraka.query.filter;

import io.ostraka.query.expression.Variables;

/**
 * Where a part of a filter is read.
 *
 * @param depth how many operators are around it
 * @param variables that expressions may use
 * @param stored whether the filter comes from the catalog, where an earlier release may have accepted it
 */
record Within(int depth, Variables variables, boolean stored) {
    static final Within TOP = top(Variables.NONE);

    static Within top(Variables variables) {
        return new Within(0, variables, false);
    }

    Within deeper() {
        return new Within(depth + 1, variables, stored);
    }
}
