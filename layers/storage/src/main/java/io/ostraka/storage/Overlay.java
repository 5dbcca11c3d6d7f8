package io.ostraka.storage;

import java.util.Arrays;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Uncommitted records and index entries, which {@link StoreSnapshot#under} shows. One thread writes at a time. The caller bounds
 * its size.
 */
@NullMarked
public final class Overlay implements Layer {
    /** A value, or null for a deletion, and the version that earlier generations read. */
    @SuppressWarnings("ArrayRecordComponent")
    private record Version(
            int generation,
            byte @Nullable [] value,
            @Nullable Version earlier) {}

    private final NavigableMap<byte[], Version> records;
    private final NavigableMap<byte[], Version> entries;
    private final int generation;

    public Overlay() {
        records = new ConcurrentSkipListMap<>(Arrays::compareUnsigned);
        entries = new ConcurrentSkipListMap<>(Arrays::compareUnsigned);
        generation = 0;
    }

    private Overlay(Overlay previous) {
        records = previous.records;
        entries = previous.entries;
        generation = previous.generation + 1;
    }

    /** Returns the overlay that must take all further writes. Readers of this one do not see them. Copies nothing. */
    public Overlay nextGeneration() {
        return new Overlay(this);
    }

    public void put(Family family, byte[] key, byte[] value) {
        write(family, key, value);
    }

    public void delete(Family family, byte[] key) {
        write(family, key, null);
    }

    private void write(Family family, byte[] key, byte @Nullable [] value) {
        Version earlier = generation == 0 ? null : versionAt(generation - 1, family, key);
        of(family).put(key, new Version(generation, value, earlier));
    }

    private @Nullable Version versionAt(int wanted, Family family, byte[] key) {
        Version version = of(family).get(key);
        while (version != null && version.generation() > wanted) {
            version = version.earlier();
        }
        return version;
    }

    @Override
    public boolean covers(Family family, byte[] key) {
        return family == Family.RECORDS || family == Family.INDEX;
    }

    @Override
    public byte @Nullable [] get(Family family, byte[] key, Below below) {
        Version written = versionAt(generation, family, key);
        return written == null ? below.value() : written.value();
    }

    @Override
    public KeyCursor keys(Family family, byte[] from, byte[] to) {
        NavigableMap<byte[], Version> range = of(family).subMap(from, true, to, false);
        return (key, inclusive, backwards) -> {
            NavigableMap<byte[], Version> directed = backwards ? range.descendingMap() : range;
            return inclusive ? directed.ceilingKey(key) : directed.higherKey(key);
        };
    }

    private NavigableMap<byte[], Version> of(Family family) {
        return family == Family.RECORDS ? records : entries;
    }
}
