package io.ostraka.storage;

import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** A set of record numbers that takes at most about one bit per record of a collection. Not thread-safe. */
@NullMarked
public final class RecordSet {

    private static final int PAGE_RECORDS = 4_096;

    private final Map<Long, BitSet> pages = new HashMap<>();

    public void add(long number) {
        pages.computeIfAbsent(number / PAGE_RECORDS, _ -> new BitSet()).set(Math.floorMod(number, PAGE_RECORDS));
    }

    public boolean contains(long number) {
        BitSet page = pages.isEmpty() ? null : pages.get(number / PAGE_RECORDS);
        return page != null && page.get(Math.floorMod(number, PAGE_RECORDS));
    }
}
