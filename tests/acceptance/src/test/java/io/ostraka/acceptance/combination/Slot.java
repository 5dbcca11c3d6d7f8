package io.ostraka.acceptance.combination;

import java.util.List;

/** A namespace that steps can use. There are few, so that operations meet. */
record Slot(String database, String name) {
    static final List<Slot> ALL = List.of(new Slot("d", "a"), new Slot("d", "b"), new Slot("e", "c"));

    String viewName() {
        return "viewOf" + name;
    }

    @Override
    public String toString() {
        return database + "." + name;
    }
}
