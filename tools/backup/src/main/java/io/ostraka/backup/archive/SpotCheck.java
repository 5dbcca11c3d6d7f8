package io.ostraka.backup.archive;

import java.util.SplittableRandom;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;

/**
 * Chooses the files that a backup reads before it relies on them: about a gigabyte, and other ones each time.
 *
 * @param totalBytes the size of all files to choose from
 * @param seed a random value for this run
 */
@NullMarked
public record SpotCheck(long totalBytes, UUID seed) {
    private static final double BYTES = 1 << 30;

    public boolean includes(StoredFile file) {
        long mixed = file.id().getLeastSignificantBits() ^ seed.getLeastSignificantBits();
        return new SplittableRandom(mixed).nextDouble() * totalBytes < BYTES;
    }
}
