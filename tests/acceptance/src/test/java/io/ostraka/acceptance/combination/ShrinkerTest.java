package io.ostraka.acceptance.combination;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ShrinkerTest {
    private static List<Integer> shrink(Predicate<List<Integer>> fails) {
        List<Integer> all = IntStream.range(0, 50).boxed().toList();
        return Shrinker.<Integer, List<Integer>>shrink(
                all, steps -> steps, steps -> Optional.of(steps).filter(fails));
    }

    @Test
    void keepsOnlyTheStepsThatTheFailureNeeds() {
        assertThat(shrink(steps -> steps.containsAll(List.of(0, 17, 18, 49)))).containsExactly(0, 17, 18, 49);
    }

    @Test
    void removesAStepThatOnlyARemovedOneNeeded() {
        assertThat(shrink(steps -> steps.contains(40) && (steps.contains(4) || !steps.contains(3))))
                .containsExactly(40);
    }
}
