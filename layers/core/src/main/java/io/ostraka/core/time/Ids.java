package io.ostraka.core.time;

import io.ostraka.core.Allowed;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.random.RandomGenerator;
import org.bson.types.ObjectId;

/** Makes identifiers from a given clock and randomness, so that a seed repeats them. Safe for many threads if the generator is. */
public final class Ids {
    private final Clock clock;
    private final RandomGenerator random;
    private final AtomicLong documentIds = new AtomicLong();

    public Ids(Clock clock, RandomGenerator random) {
        this.clock = clock;
        this.random = random;
    }

    /** Identifiers nobody can guess, for use outside simulation. */
    @Allowed("the one place that takes randomness from the machine")
    public static Ids system() {
        return new Ids(Clock.SYSTEM, new SecureRandom());
    }

    /** A random (version 4) UUID. */
    public UUID uuid() {
        long high = random.nextLong() & 0xFFFFFFFFFFFF0FFFL | 0x4000L;
        long low = random.nextLong() & 0x3FFFFFFFFFFFFFFFL | 0x8000000000000000L;
        return new UUID(high, low);
    }

    /** Returns an ObjectId of the current second and eight random bytes. Callers may derive neighboring IDs from it. */
    public ObjectId objectId() {
        return ofCurrentSecond(random.nextLong());
    }

    /** Returns an {@code _id} for a user's document. It counts up from a random start, so inserts append to the index. */
    public ObjectId documentId() {
        return ofCurrentSecond(documentIds.updateAndGet(previous -> previous == 0 ? random.nextLong() : previous + 1));
    }

    private ObjectId ofCurrentSecond(long suffix) {
        return new ObjectId(ByteBuffer.allocate(12)
                .putInt((int) (clock.wallMillis() / 1000))
                .putLong(suffix)
                .array());
    }

    /** A random number from 0 to 1, exclusive: for samples. */
    public double fraction() {
        return random.nextDouble();
    }

    /** A random long, for cursor ids and seeds. */
    public long random() {
        return random.nextLong();
    }
}
