package io.ostraka.core.placement;

import io.ostraka.core.memory.HeapShare;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/** Caches the placements that recent snapshot reads have used. They never change. Thread-safe. */
@NullMarked
public final class PastPlacements<T> {
    /** An entry's estimated size, and that of each of its chunks or ranges. */
    private static final int ENTRY_BYTES = 2_048;

    private static final int RANGE_BYTES = 128;

    private record Key(Namespace namespace, BsonTimestamp time) {}

    private final LinkedHashMap<Key, T> entries = new LinkedHashMap<>(16, 0.75f, true);
    private final ToIntFunction<T> ranges;
    private long bytes;

    public PastPlacements(ToIntFunction<T> ranges) {
        this.ranges = ranges;
    }

    public synchronized Optional<T> find(Namespace namespace, BsonTimestamp time) {
        return Optional.ofNullable(entries.get(new Key(namespace, time)));
    }

    /** Returns the most recently used placement of a collection, at any time. */
    public synchronized Optional<T> findAny(Namespace namespace) {
        return entries.reversed().entrySet().stream()
                .filter(entry -> entry.getKey().namespace().equals(namespace))
                .map(Map.Entry::getValue)
                .findFirst();
    }

    public T get(Namespace namespace, BsonTimestamp time, Supplier<T> loader) {
        return find(namespace, time).orElseGet(() -> add(new Key(namespace, time), loader.get()));
    }

    private synchronized T add(Key key, T value) {
        bytes += entries.putIfAbsent(key, value) == null ? size(value) : 0;
        while (entries.size() > 1 && bytes > HeapShare.PAST_PLACEMENTS.perMember()) {
            bytes -= size(entries.pollFirstEntry().getValue());
        }
        return value;
    }

    private long size(T value) {
        return ENTRY_BYTES + (long) RANGE_BYTES * ranges.applyAsInt(value);
    }
}
