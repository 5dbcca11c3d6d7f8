package io.ostraka.storage;

import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Differences from the state below: a transaction's writes, or the undoing of writes after a time. */
@NullMarked
public interface Layer {
    /** Whether this layer may change the collection or index that a key belongs to. */
    boolean covers(Family family, byte[] key);

    /** Returns a key's value, or null if it has none. */
    byte @Nullable [] get(Family family, byte[] key, Below below);

    /** Whether a row is invisible although {@link #keys} does not list it. */
    default boolean hides(Family family, byte[] key) {
        return false;
    }

    /** Lists the keys of a range whose values may differ from those below. */
    KeyCursor keys(Family family, byte[] from, byte[] to);

    /** Reads the value under this layer. */
    @FunctionalInterface
    interface Below {
        byte @Nullable [] value();
    }

    @FunctionalInterface
    interface KeyCursor extends AutoCloseable {
        /** Returns the nearest key in a direction, or null. */
        byte @Nullable [] nearest(byte[] key, boolean inclusive, boolean backwards);

        @Override
        default void close() {}
    }
}
