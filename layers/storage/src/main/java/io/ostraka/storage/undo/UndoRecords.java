package io.ostraka.storage.undo;

import io.ostraka.core.bson.BsonDelta;
import io.ostraka.storage.Batch;
import io.ostraka.storage.Family;
import io.ostraka.storage.Keys;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Encodes undo records. Each holds the value that a key had before a write at a cluster time; see
 * docs/internals/formats.md. No versioned key may be a prefix of another.
 */
@NullMarked
public final class UndoRecords {
    private static final byte ABSENT = 0;
    private static final byte WHOLE = 1;
    private static final byte DELTA = 2;
    private static final int PREFIX_BYTES = Long.BYTES + 1;
    private static final int MIN_DELTA_SOURCE_BYTES = 256;

    /** One version in 256 is whole, which limits the deltas that a read must apply. */
    private static final int WHOLE_INTERVAL_BITS = 8;

    private UndoRecords() {}

    /** Adds the record that undoes a write, and returns its size. Null stands for a missing value; {@code after} is null unless both are BSON. */
    public static int put(
            Batch batch,
            long bucket,
            Family family,
            byte[] key,
            long time,
            byte @Nullable [] before,
            byte @Nullable [] after) {
        boolean whole = new SplittableRandom(time).nextInt(1 << WHOLE_INTERVAL_BITS) == 0;
        byte[] stored = encode(before, whole ? null : after);
        batch.put(Family.UNDO, key(bucket, family, key, time), stored);
        return key.length + stored.length;
    }

    private static byte[] encode(byte @Nullable [] before, byte @Nullable [] after) {
        if (before == null) {
            return new byte[] {ABSENT};
        }
        Optional<byte[]> delta = after == null || before.length < MIN_DELTA_SOURCE_BYTES
                ? Optional.empty()
                : BsonDelta.between(after, before);
        byte[] body = delta.orElse(before);
        return ByteBuffer.allocate(1 + body.length)
                .put(delta.isPresent() ? DELTA : WHOLE)
                .put(body)
                .array();
    }

    static boolean isDelta(byte[] stored) {
        return stored[0] == DELTA;
    }

    /** Returns the value before a write. Only a delta needs the value after it. */
    static byte @Nullable [] undo(byte[] stored, byte @Nullable [] after) {
        if (stored[0] == ABSENT) {
            return null;
        }
        byte[] body = Arrays.copyOfRange(stored, 1, stored.length);
        return isDelta(stored) ? BsonDelta.apply(Objects.requireNonNull(after), body) : body;
    }

    /** Returns a bound between the earlier buckets and this one. */
    public static byte[] start(long bucket) {
        return ByteBuffer.allocate(Long.BYTES).putLong(bucket).array();
    }

    /** Returns a bound just before the records of a key. */
    static byte[] start(long bucket, Family family, byte[] key) {
        return ByteBuffer.allocate(PREFIX_BYTES + key.length)
                .putLong(bucket)
                .put(family.tag())
                .put(key)
                .array();
    }

    static byte[] key(long bucket, Family family, byte[] key, long time) {
        return ByteBuffer.allocate(PREFIX_BYTES + key.length + Long.BYTES)
                .putLong(bucket)
                .put(family.tag())
                .put(key)
                .putLong(time)
                .array();
    }

    static byte[] versionedKey(byte[] undoKey) {
        return Arrays.copyOfRange(undoKey, PREFIX_BYTES, undoKey.length - Long.BYTES);
    }

    static long time(byte[] undoKey) {
        return Keys.getLong(undoKey, undoKey.length - Long.BYTES);
    }
}
