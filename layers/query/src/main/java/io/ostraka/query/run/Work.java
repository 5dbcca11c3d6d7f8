package io.ostraka.query.run;

/** A running plan, and what it has done so far. */
public interface Work {
    /** A document looked for by its {@code _id}, without a plan. */
    Work BY_ID = new Lookup("IDHACK");

    /** A document looked for by its {@code _id} and other equalities. The planner would have chosen the same index. */
    Work BY_ID_AND_FIELDS = new Lookup("IXSCAN { _id: 1 }");

    /** The finished read of one key and one document. */
    record Lookup(String plan) implements Work {
        @Override
        public boolean sorts() {
            return false;
        }

        @Override
        public long keysExamined() {
            return 1;
        }

        @Override
        public long docsExamined() {
            return 1;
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
