package io.ostraka.storage;

import io.ostraka.core.key.RecordId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Writes that become visible and durable together. It keeps the given arrays until it is closed. Not thread-safe. */
@NullMarked
public final class Batch implements AutoCloseable {
    /** The most that RocksDB adds to a write's key and value, or to a batch. */
    private static final int FRAMING_BYTES = 12;

    /** Range tombstones slow all reads of a memtable, so short runs use point tombstones. */
    private static final int MIN_RUN_KEYS = 16;

    private static final byte[] NOTHING = new byte[0];
    /** Identifies the deletion of a value that a block now holds. */
    private static final byte[] SEALED = new byte[0];

    enum Kind {
        PUT,
        DELETE,
        /** A known key under a range tombstone, or in a dropped block. The first of a run has the tombstone's end as its value. */
        DELETE_IN_RUN,
        DELETE_RANGE
    }

    /** The value of a range deletion is its exclusive end. */
    @SuppressWarnings("ArrayRecordComponent")
    record Write(Kind kind, byte[] key, byte[] value, int offset, int size) {}

    private final Map<Family, List<Write>> writes = new EnumMap<>(Family.class);
    private long bytes = FRAMING_BYTES;

    /** The last write of each key, for the families that {@link #get} has read. */
    private final Map<Family, Map<StoredKey, Write>> latest = new EnumMap<>(Family.class);

    private boolean deletesRanges;

    private final Engine engine;

    /** No other write of the batch affects the records of these tables, so they can be ingested first. */
    private List<RecordTable> tables = List.of();

    Batch(Engine engine) {
        this.engine = engine;
    }

    /** Puts the records of a table. Throws IllegalArgumentException if it is damaged. */
    public void ingest(RecordTable table) {
        if (RecordTable.checksumOf(table.bytes()) != table.checksum()) {
            throw new IllegalArgumentException("The table file of records "
                    + table.numbers().first() + " to " + table.numbers().last() + " does not match its checksum");
        }
        addTable(table);
        if (writes(Family.RECORDS).stream().anyMatch(write -> affects(write, table))) {
            unpack(table::equals);
        }
    }

    private static boolean affects(Write write, RecordTable table) {
        boolean isRange = write.kind() != Kind.PUT && write.size() > 0;
        return isRange
                ? Arrays.compareUnsigned(write.key(), table.lastKey()) <= 0
                        && Arrays.compareUnsigned(write.value(), table.firstKey()) > 0
                : table.contains(write.key());
    }

    /** Replaces tables with ordinary puts, which keep their order among the other writes. */
    private void unpack(Predicate<RecordTable> selected) {
        List<RecordTable> all = takeTables();
        List<RecordTable> remaining = new ArrayList<>();
        for (RecordTable table : all) {
            if (selected.test(table)) {
                var _ = engine.withStore("read a table file", store -> {
                    store.staging()
                            .unpack(store.staging().stage(table), (key, value) -> put(Family.RECORDS, key, value));
                    return true;
                });
            } else {
                remaining.add(table);
            }
        }
        tables = remaining;
    }

    void addTable(RecordTable table) {
        tables = Stream.concat(tables.stream(), Stream.of(table)).toList();
    }

    List<RecordTable> takeTables() {
        List<RecordTable> taken = tables;
        tables = List.of();
        return taken;
    }

    /** After the write, returns the tables that were ingested as files. */
    List<RecordTable> tables() {
        return tables;
    }

    public void put(Family family, byte[] key, byte[] value) {
        put(family, key, value, 0, value.length);
    }

    public void put(Family family, byte[] key, byte[] source, int offset, int size) {
        add(family, new Write(Kind.PUT, key, source, offset, size));
    }

    public void delete(Family family, byte[] key) {
        add(family, new Write(Kind.DELETE, key, NOTHING, 0, 0));
    }

    /** Deletes a record or index entry. If a block may hold it, a marker hides it until the next {@link Seal}. */
    public void delete(StoreSnapshot snapshot, Family family, byte[] key) {
        if (snapshot.sealedIdents().covers(family, key) && RecordId.lengthAtEnd(key) > RecordId.NUMBER_SIZE) {
            put(family, key, SealedIdents.deletionMarker());
        } else {
            delete(family, key);
        }
    }

    /**
     * Replaces this batch's deletion markers between two keys, inclusive, whose block it drops. They need tombstones only if
     * the range has loose rows.
     */
    void removeMarkers(Family family, byte[] from, byte[] to, boolean hasStoredRows) {
        List<Write> all = writes(family);
        boolean hasRows = hasStoredRows;
        for (int i = 0; i < all.size(); i++) {
            Write write = all.get(i);
            if (Arrays.compareUnsigned(write.key(), from) < 0 || Arrays.compareUnsigned(write.key(), to) > 0) {
                continue;
            }
            if (SealedIdents.isDeletionMarker(write.value())) {
                all.set(i, new Write(hasRows ? Kind.DELETE : Kind.DELETE_IN_RUN, write.key(), NOTHING, 0, 0));
            } else {
                hasRows = true;
            }
        }
    }

    /** Deletes a loose row without changing the key's value. */
    void deleteSealed(Family family, byte[] key) {
        add(family, new Write(Kind.DELETE, key, SEALED, 0, 0));
    }

    /**
     * Deletes ascending record keys that have no other key between them. Unlike {@link #deleteRange}, it keeps the collection's other records cached.
     */
    public void deleteRecordRun(List<byte[]> keys) {
        Kind kind = keys.size() < MIN_RUN_KEYS ? Kind.DELETE : Kind.DELETE_IN_RUN;
        byte[] end = kind == Kind.DELETE ? NOTHING : Arrays.copyOf(keys.getLast(), keys.getLast().length + 1);
        for (byte[] key : keys) {
            add(Family.RECORDS, new Write(kind, key, end, 0, end.length));
            end = NOTHING;
        }
    }

    /** Deletes the keys from {@code from}, inclusive, to {@code to}, exclusive. */
    public void deleteRange(Family family, byte[] from, byte[] to) {
        deletesRanges = true;
        add(family, new Write(Kind.DELETE_RANGE, from, to, 0, to.length));
    }

    /** Returns the value that a key has once the puts and deletes so far are applied to a snapshot. Ignores range deletions. */
    @SuppressWarnings("ReferenceEquality") // Two constant arrays mark special writes.
    public byte @Nullable [] get(StoreSnapshot snapshot, Family family, byte[] key) {
        if (family == Family.RECORDS && !tables.isEmpty()) {
            unpack(table -> table.contains(key));
        }
        if (latest.putIfAbsent(family, new HashMap<>()) == null) {
            writes(family).forEach(write -> index(family, write));
        }
        Write write = Objects.requireNonNull(latest.get(family)).get(new StoredKey(key));
        if (write == null || write.value() == SEALED) {
            return snapshot.get(family, key);
        }
        return write.kind() == Kind.PUT && write.value() != SealedIdents.deletionMarker()
                ? Arrays.copyOfRange(write.value(), write.offset(), write.offset() + write.size())
                : null;
    }

    private void index(Family family, Write write) {
        Map<StoredKey, Write> byKey = latest.get(family);
        if (byKey != null && write.kind() != Kind.DELETE_RANGE) {
            byKey.put(new StoredKey(write.key()), write);
        }
    }

    public boolean isEmpty() {
        return writes.isEmpty() && tables.isEmpty();
    }

    private void add(Family family, Write write) {
        if (family == Family.RECORDS && !tables.isEmpty()) {
            unpack(table -> affects(write, table));
        }
        index(family, write);
        writes.computeIfAbsent(family, _ -> new ArrayList<>()).add(write);
        bytes += (long) FRAMING_BYTES + write.key().length + write.size();
    }

    List<Write> writes(Family family) {
        return writes.getOrDefault(family, List.of());
    }

    /** A memtable inserts neighbors faster. A range deletion makes the order significant. */
    List<Write> sortedWrites(Family family) {
        List<Write> own = writes(family);
        if (!deletesRanges && own.size() > 1) {
            Collections.copy(own, sorted(own));
        }
        return own;
    }

    /** Sorts each index separately, which takes one pass where its keys ascend. Writes of one key keep their order. */
    private static List<Write> sorted(List<Write> entries) {
        Map<Integer, List<Write>> byIndex = new TreeMap<>();
        for (Write write : entries) {
            int index = write.key().length < Integer.BYTES ? 0 : Keys.getInt(write.key(), 0);
            byIndex.computeIfAbsent(index, _ -> new ArrayList<>()).add(write);
        }
        List<Write> all = new ArrayList<>(entries.size());
        for (List<Write> own : byIndex.values()) {
            own.sort((one, other) -> Arrays.compareUnsigned(one.key(), other.key()));
            all.addAll(own);
        }
        return all;
    }

    public long sizeBytes() {
        return bytes;
    }

    @Override
    public void close() {
        writes.clear();
        latest.clear();
        tables = List.of();
    }
}
