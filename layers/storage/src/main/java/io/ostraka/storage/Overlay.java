package io.ostraka.storage;

import java.util.Arrays;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Uncommitted records and index entries, which {@link ReadView#under} shows. One thread writes at a time. The caller bounds
 * its size.
 */
@NullMarked
public final class Overlay implements Layer {
    private final NavigableMap<byte[], Optional<byte[]>> records = new ConcurrentSkipListMap<>(Arrays::compareUnsigned);
    private final NavigableMap<byte[], Optional<byte[]>> entries = new ConcurrentSkipListMap<>(Arrays::compareUnsigned);

    public void put(Family family, byte[] key, byte[] value) {
        of(family).put(key, Optional.of(value));
    }

    public void delete(Family family, byte[] key) {
        of(family).put(key, Optional.empty());
    }

    @Override
    public boolean covers(Family family, byte[] key) {
        return family == Family.RECORDS || family == Family.INDEX;
    }

    @Override
    public byte @Nullable [] get(Family family, byte[] key, Below below) {
        Optional<byte[]> written = of(family).get(key);
        return written == null ? below.value() : written.orElse(null);
    }

    @Override
    public KeyCursor keys(Family family, byte[] from, byte[] to) {
        NavigableMap<byte[], Optional<byte[]>> range = of(family).subMap(from, true, to, false);
        return (key, inclusive, backwards) -> {
            NavigableMap<byte[], Optional<byte[]>> directed = backwards ? range.descendingMap() : range;
            return inclusive ? directed.ceilingKey(key) : directed.higherKey(key);
        };
    }

    private NavigableMap<byte[], Optional<byte[]>> of(Family family) {
        return family == Family.RECORDS ? records : entries;
    }
}
