package io.ostraka.sharding.protocol;

import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** The boolean options with which a collection is sharded or tracked. */
@NullMarked
public enum ShardingOption {
    UNIQUE,
    IMPLICITLY_CREATE_INDEX,
    ENFORCE_UNIQUENESS_CHECK,
    SIMPLE_COLLATION,
    /** Splits each zone by the hashed field. The collection must be empty. */
    PRESPLIT_HASHED_ZONES,
    /** Tracks the collection only so that it can be moved. */
    UNSPLITTABLE;

    /** Returns the options that are mapped to true. */
    public static Set<ShardingOption> enabled(Map<ShardingOption, Boolean> values) {
        return values.entrySet().stream()
                .filter(Map.Entry::getValue)
                .map(Map.Entry::getKey)
                .collect(Collectors.toUnmodifiableSet());
    }
}
