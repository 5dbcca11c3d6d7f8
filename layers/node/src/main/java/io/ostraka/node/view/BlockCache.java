package io.ostraka.node.view;

import io.ostraka.query.column.BlockSummary;
import io.ostraka.query.column.MeasurementBlock;
import io.ostraka.storage.BlockVersion;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** A member's columns and summaries of time series blocks, bounded in bytes, with LRU eviction. Thread-safe. */
@NullMarked
final class BlockCache {

    private static final int ENTRY_OVERHEAD_BYTES = 256;
    private static final int FIELD_OVERHEAD_BYTES = 48;
    private static final int MAX_ACCOUNTS = 1_024;

    /** A block is cached once for each set of fields, because one unsuitable field must not affect other queries. */
    record Key(int ident, long block, Set<String> fields, boolean summary) {
        long bytes() {
            return fields.stream()
                    .mapToLong(field -> FIELD_OVERHEAD_BYTES + 2L * field.length())
                    .sum();
        }
    }

    /** A block at a version. It has no columns if its documents do not fit into any. */
    record Entry(BlockVersion version, Optional<MeasurementBlock> columns, BlockSummary summary) {
        long bytes() {
            return ENTRY_OVERHEAD_BYTES
                    + summary.bytes()
                    + columns.map(MeasurementBlock::bytes).orElse(0L);
        }
    }

    private final long capacity;
    private final LinkedHashMap<Key, Entry> entries = new LinkedHashMap<>(16, 0.75f, true);

    /** By collection: the documents that index plans have read and that have not yet paid for building blocks. */
    private final Map<Integer, Long> credits = new HashMap<>();

    private long bytes;

    BlockCache(long capacity) {
        this.capacity = capacity;
    }

    long capacity() {
        return capacity;
    }

    synchronized Optional<Entry> find(Key key, BlockVersion version) {
        return Optional.ofNullable(entries.get(key))
                .filter(entry -> entry.version().equals(version));
    }

    synchronized void put(Key key, Entry entry) {
        Entry replaced = entries.remove(key); // The new key shares its strings with the new columns.
        entries.put(key, entry);
        bytes += entry.bytes() + (replaced == null ? key.bytes() : -replaced.bytes());
        while (bytes > capacity) {
            Map.Entry<Key, Entry> evicted = entries.pollFirstEntry();
            bytes -= evicted.getKey().bytes() + evicted.getValue().bytes();
        }
    }

    /** Adds to a collection's credit. If it then covers the cost, resets it and returns true. */
    synchronized boolean pay(int ident, long earned, long cost) {
        if (credits.size() >= MAX_ACCOUNTS) {
            credits.clear();
        }
        boolean covered = credits.merge(ident, earned, Long::sum) >= cost;
        if (covered) {
            credits.remove(ident);
        }
        return covered;
    }
}
