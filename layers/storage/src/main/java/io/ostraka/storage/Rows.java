package io.ostraka.storage;

import org.jspecify.annotations.NullMarked;

/**
 * A cursor over a range of keys. Each move returns whether it reached a row. Not thread-safe, except that another thread
 * may close it.
 */
@NullMarked
public interface Rows extends AutoCloseable {
    boolean first();

    boolean last();

    /** Moves to the first row at or after a key. */
    boolean seek(byte[] key);

    /** Moves to the last row at or before a key. */
    boolean seekBack(byte[] key);

    /**
     * Moves to one end of a subrange, whose bounds are not keys themselves. Only for {@link IndexStore#ranges}. The caller
     * must detect the other end.
     */
    boolean seekRange(byte[] low, byte[] high, boolean backwards);

    boolean next();

    boolean previous();

    /** Whether forward steps stop at the end of a subrange, so that the caller need not compare keys. */
    boolean endsExactly();

    /** Takes up to {@code count} forward steps and returns how many reached a row. Requires {@link #endsExactly}. */
    long skip(long count);

    /** Returns the current key, which the caller must not modify. */
    byte[] key();

    byte[] value();

    /** Like {@link #value}, but faster for values that are mostly empty, as those of indexes are. */
    byte[] shortValue();

    @Override
    void close();
}
