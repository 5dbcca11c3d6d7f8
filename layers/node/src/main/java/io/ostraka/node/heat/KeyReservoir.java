package io.ostraka.node.heat;

import io.ostraka.core.Allowed;
import io.ostraka.core.bson.RawDocument;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.NullMarked;

/** A uniform sample of a stream of keys. It halves its sampling probability whenever it is full. Thread-safe. */
@Allowed("a shared generator would be contended, and the simulation does not balance by load")
@NullMarked
final class KeyReservoir {
    static final int MAX_KEYS = 256;
    private static final int MAX_BYTES = 16 << 10;
    static final int MAX_KEY_BYTES = 4 << 10;

    /** Keys in random order, and the estimated length of the stream. */
    record Sample(List<RawDocument> keys, long count) {}

    private final List<RawDocument> keys = new ArrayList<>();
    private int bytes;
    private volatile long weight = 1;

    /** Returns the weight with which to {@link #add} the next key, or 0 to skip it. Writes no shared memory. */
    long draw() {
        long current = weight;
        return pick(current) == 0 ? current : 0;
    }

    long weight() {
        return weight;
    }

    /** Picks one of the next {@code weight} keys. */
    static long pick(long weight) {
        return ThreadLocalRandom.current().nextLong(weight);
    }

    synchronized void add(RawDocument key, long drawnWeight) {
        if (key.size() > MAX_KEY_BYTES || pick(weight) >= drawnWeight) {
            return;
        }
        keys.add(key);
        bytes += key.size();
        while (keys.size() > MAX_KEYS || bytes > MAX_BYTES) {
            Collections.shuffle(keys, ThreadLocalRandom.current());
            keys.subList((keys.size() + ThreadLocalRandom.current().nextInt(2)) / 2, keys.size())
                    .clear();
            bytes = keys.stream().mapToInt(RawDocument::size).sum();
            weight *= 2;
        }
    }

    synchronized Sample finish() {
        Collections.shuffle(keys, ThreadLocalRandom.current());
        return new Sample(List.copyOf(keys), keys.size() * weight);
    }
}
