package io.ostraka.storage;

import java.util.Arrays;
import java.util.zip.CRC32C;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A storage key that can be looked up in a map. */
@NullMarked
@SuppressWarnings("ArrayRecordComponent")
public record StoredKey(byte[] bytes) implements Comparable<StoredKey> {
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof StoredKey key && Arrays.equals(bytes, key.bytes);
    }

    @Override
    public int hashCode() {
        CRC32C hash = new CRC32C();
        hash.update(bytes);
        return (int) hash.getValue();
    }

    @Override
    public int compareTo(StoredKey other) {
        return Arrays.compareUnsigned(bytes, other.bytes);
    }
}
