package io.ostraka.query.plan;

import org.jspecify.annotations.NullMarked;

/** A limit that kept the planner from considering further plans. */
@NullMarked
public enum PlanningLimit {
    OR_SOLUTIONS("maxIndexedOrSolutionsReached"),
    AND_SOLUTIONS("maxIndexedAndSolutionsReached"),
    MERGED_SCANS("maxScansToExplodeReached");

    private final String explainField;

    PlanningLimit(String explainField) {
        this.explainField = explainField;
    }

    public String explainField() {
        return explainField;
    }
}
