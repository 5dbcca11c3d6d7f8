package io.ostraka.query.sort;

import static io.ostraka.core.error.ErrorCode.QUERY_EXCEEDED_MEMORY_LIMIT_NO_DISK_USE_ALLOWED;

import io.ostraka.core.key.KeyString;
import io.ostraka.query.run.OperatorMemory;
import io.ostraka.query.run.RunContext;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.PriorityQueue;

/**
 * Sorts with a bound on the bytes held in memory; past it sorted runs go to disk, where there is space for them. Equal keys
 * stay in the order they came. If only the first few are wanted, only those are held. One thread; closing it gives the
 * space on disk back.
 *
 * @param <T> what is sorted
 */
public final class BoundedSort<T> implements AutoCloseable {
    private static final int ITEM_OVERHEAD_BYTES = 64;
    /** Heap per item that does not count towards the limit of a sort. */
    private static final int OBJECT_HEADER_BYTES = 112;

    private record Item<T>(KeyString key, long arrival, T value, int bytes) implements Comparable<Item<T>> {
        @Override
        public int compareTo(Item<T> other) {

            int byKey = key.compareTo(other.key);
            return byKey != 0 ? byKey : Long.compare(arrival, other.arrival);
        }
    }

    private final long limit;
    private final long bytesMax;
    private final SpillForm<T> form;
    private final KeyedRuns runs;
    private final boolean spills;
    private final OperatorMemory memory;
    private final ArrayList<Item<T>> all = new ArrayList<>();
    private final PriorityQueue<Item<T>> first = new PriorityQueue<>(Collections.reverseOrder());
    private long arrived;
    private long bytes;

    /** Creates a sort that returns the first {@code limit} items, or all if the limit is 0. */
    public BoundedSort(long limit, SpillForm<T> form, RunContext context) {
        this.limit = limit;
        this.form = form;
        bytesMax = context.limits().sortBytesMax();
        runs = new KeyedRuns(context);
        spills = context.spill().isThere();
        memory = new OperatorMemory("Sort", context);
    }

    /**
     * Takes one in.
     *
     * @param size its bytes
     * @throws io.ostraka.core.error.CommandException 292 past the bound, where nothing can go to disk
     */
    public void add(KeyString key, T value, int size) {
        if (!admits(key)) {
            return;
        }
        int held = size + key.bytes().length + ITEM_OVERHEAD_BYTES;
        Item<T> item = new Item<>(key, arrived++, value, held);
        boolean few = limit > 0 && runs.isEmpty();
        if (few && first.size() >= limit) {

            bytes -= first.poll().bytes;
        }
        bytes += held;
        if (few) {
            first.add(item);
        } else {
            all.add(item);
        }
        if (bytes > bytesMax || memory.mustSpill(bytes + (long) OBJECT_HEADER_BYTES * (all.size() + first.size()))) {
            if (!spills) {
                throw QUERY_EXCEEDED_MEMORY_LIMIT_NO_DISK_USE_ALLOWED.because(
                        "Sort exceeded memory limit of %d bytes, but did not opt in to external sorting. Sort by an index"
                                + " or add a limit.",
                        bytesMax);
            }
            spill();
        }
    }

    /** Whether {@link #add} would keep an item with this key, for now. */
    public boolean admits(KeyString key) {
        return limit == 0 || !runs.isEmpty() || first.size() < limit || key.compareTo(first.peek().key) < 0;
    }

    /** What is in memory becomes a run. From now on all are kept, as the few that are wanted do not fit. */
    private void spill() {
        Iterator<Item<T>> items = sorted();
        runs.add(new Iterator<>() {
            @Override
            public boolean hasNext() {
                return items.hasNext();
            }

            @Override
            public KeyedRuns.Row next() {
                Item<T> item = items.next();
                return new KeyedRuns.Row(item.key.bytes(), form.encode(item.value));
            }
        });
        release();
        runs.compact();
    }

    private Iterator<Item<T>> sorted() {
        first.stream().sorted(Comparator.comparingLong(Item::arrival)).forEach(all::add);
        first.clear();
        int[] order = KeySort.order(all.stream().map(item -> item.key.bytes()).toArray(byte[][]::new));
        List<Item<T>> arrivals = List.copyOf(all);
        for (int i = 0; i < order.length; i++) {
            all.set(i, arrivals.get(order[i]));
        }
        return all.iterator();
    }

    private void release() {
        all.clear();
        all.trimToSize();
        first.clear();
        bytes = 0;
        memory.close();
    }

    /** Everything in order. Nothing more is taken in; what is on disk stays until the sort is closed. */
    public Iterator<T> inOrder() {
        if (!runs.isEmpty()) {
            spill();
            return limited(runs.merged());
        }
        Iterator<Item<T>> iterator = sorted();
        return new Iterator<>() {
            @Override
            public boolean hasNext() {
                return iterator.hasNext();
            }

            @Override
            public T next() {
                return iterator.next().value;
            }
        };
    }

    private Iterator<T> limited(Iterator<KeyedRuns.Row> rows) {
        return new Iterator<>() {
            private long given;

            @Override
            public boolean hasNext() {
                return rows.hasNext() && (limit == 0 || given < limit);
            }

            @Override
            public T next() {
                given++;
                return form.decode(rows.next().value());
            }
        };
    }

    @Override
    public void close() {
        release();
        runs.close();
    }
}
