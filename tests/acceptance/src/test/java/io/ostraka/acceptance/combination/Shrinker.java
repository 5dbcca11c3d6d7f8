package io.ostraka.acceptance.combination;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** Removes the steps that a failure does not need. */
final class Shrinker {
    private Shrinker() {}

    /**
     * Tries to remove ever shorter runs of steps, until no single one can go. Returns the last failure.
     *
     * @param replay returns the failure of the given steps, if they fail
     */
    static <S, F> F shrink(F failure, Function<F, List<S>> stepsOf, Function<List<S>, Optional<F>> replay) {
        F shortest = failure;
        int length = Math.max(1, stepsOf.apply(failure).size() / 4);
        while (length > 0) {
            int before = stepsOf.apply(shortest).size();
            for (int end = before;
                    end > 0;
                    end = Math.min(end - length, stepsOf.apply(shortest).size())) {
                List<S> shorter = new ArrayList<>(stepsOf.apply(shortest));
                shorter.subList(Math.max(0, end - length), end).clear();
                shortest = replay.apply(shorter).orElse(shortest);
            }
            // Removing one step can make another one unnecessary.
            length = length == 1 && stepsOf.apply(shortest).size() < before ? 1 : length / 2;
        }
        return shortest;
    }
}
