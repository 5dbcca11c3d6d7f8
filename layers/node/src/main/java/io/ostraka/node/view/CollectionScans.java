package io.ostraka.node.view;

import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;

/** How often plans have read each collection without an index since the member was opened. Safe for many threads. */
public final class CollectionScans {
    private record Row(LongAdder tailable, LongAdder others) {}

    private final Map<Integer, Row> byIdent = new ConcurrentHashMap<>();

    /** A plan begins to read all records. @param tailable whether for a cursor that stays open at the end */
    void began(int ident, boolean tailable) {
        Row row = byIdent.get(ident); // asks for no lock
        if (row == null) {
            row = byIdent.computeIfAbsent(ident, _ -> new Row(new LongAdder(), new LongAdder()));
        }
        (tailable ? row.tailable() : row.others()).increment();
    }

    /** How often a collection was read, but for tailable cursors. */
    public long nonTailable(int ident) {
        Row row = byIdent.get(ident);
        return row == null ? 0 : row.others().sum();
    }

    /** How often a collection was read. */
    public long total(int ident) {
        Row row = byIdent.get(ident);
        return row == null ? 0 : row.others().sum() + row.tailable().sum();
    }

    void forget(Set<Integer> idents) {
        idents.forEach(byIdent::remove);
    }

    void removeIf(Predicate<Integer> ident) {
        byIdent.keySet().removeIf(ident);
    }
}
