package io.ostraka.replication.disk;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.NullMarked;

/** Draws what one power cut loses, and describes it. */
@NullMarked
final class PowerCut {
    private final Loss loss;
    private final RandomGenerator random;
    private final Map<String, Integer> lost = new LinkedHashMap<>();

    PowerCut(Loss loss, RandomGenerator random) {
        this.loss = loss;
        this.random = random;
    }

    int blockBytes() {
        return loss.blockBytes();
    }

    boolean losesBlock(String file) {
        return draw(loss.blocks(), loss.blockBytes() + "-byte blocks of " + file);
    }

    boolean losesMetadata(String description) {
        return draw(loss.metadata(), description);
    }

    private boolean draw(double probability, String description) {
        boolean loses = random.nextDouble() < probability;
        if (loses) {
            lost.merge(description, 1, Integer::sum);
        }
        return loses;
    }

    @Override
    public String toString() {
        return lost.isEmpty() ? "lost nothing" : "lost " + lost;
    }
}
