package io.ostraka.replication.disk;

import java.util.random.RandomGenerator;
import org.jspecify.annotations.NullMarked;

/**
 * How much of the unsynced data a power cut loses.
 *
 * @param blockBytes the unit that is written or lost as a whole
 * @param blocks the probability that a block keeps its previous contents
 * @param metadata the probability that the journal ends before a directory operation, or that a file's growth is lost
 */
@NullMarked
public record Loss(int blockBytes, double blocks, double metadata) {
    public static final Loss EVERYTHING = new Loss(CachedFile.PAGE, 1, 1);
    public static final Loss NOTHING = new Loss(CachedFile.PAGE, 0, 0);

    private static final int SECTOR = 512;
    private static final double[] PROBABILITIES = {0, 0.1, 0.3, 0.5, 1};

    static Loss draw(RandomGenerator random) {
        return new Loss(
                random.nextBoolean() ? SECTOR : CachedFile.PAGE,
                PROBABILITIES[random.nextInt(PROBABILITIES.length)],
                PROBABILITIES[random.nextInt(PROBABILITIES.length)]);
    }
}
