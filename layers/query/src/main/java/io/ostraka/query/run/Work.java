package io.ostraka.query.run;

/** A running plan, and what it has done so far. */
public interface Work {
    /**
     * Returns the work of a lookup by {@code _id} without a plan.
     *
     * @param alone false if the filter had other equalities, for which the planner would have chosen the same index
     */
    static Work byId(boolean alone, boolean found) {
        return new Lookup(alone ? "IDHACK" : "IXSCAN { _id: 1 }", found ? 1 : 0);
    }

    /** A finished lookup, which read one document for each key. */
    record Lookup(String plan, long keysExamined) implements Work {
        @Override
        public boolean sorts() {
            return false;
        }

        @Override
        public long docsExamined() {
            return keysExamined;
        }

        @Override
        public boolean isOver() {
            return true;
        }
    }

    /** The plan in short: how it comes to its records, as {@code IXSCAN { a: 1 }}. */
    String plan();

    /** Whether it sorts. */
    boolean sorts();

    long keysExamined();

    long docsExamined();

    /** Whether it is closed. */
    boolean isOver();
}
