package io.ostraka.undo.plan;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class KeyHandoversTest {
    private static List<ByteBuffer> key(int value) {
        return List.of(ByteBuffer.allocate(4).putInt(0, value));
    }

    @Test
    void noStepOfAnyReassignmentTakesAKeyThatIsStillHeld() {
        for (int seed = 0; seed < 200; seed++) {
            Random random = new Random(seed);
            int documents = 2 + random.nextInt(20);
            List<Integer> wanted = IntStream.range(0, documents + random.nextInt(3))
                    .boxed()
                    .collect(Collectors.toCollection(ArrayList::new));
            Collections.shuffle(wanted, random);
            Set<Integer> held = IntStream.range(0, documents).boxed().collect(Collectors.toCollection(HashSet::new));
            KeyHandovers handovers = new KeyHandovers();
            held.stream()
                    .filter(i -> !wanted.get(i).equals(i))
                    .forEach(i -> handovers.add(new KeyHandovers.Entry(i, 1), key(i), key(wanted.get(i))));

            String name = "seed " + seed;
            handovers.drain(step -> {
                step.forEach(entry -> held.remove((int) entry.offset()));
                step.forEach(entry -> assertThat(held.add(wanted.get((int) entry.offset())))
                        .as(name)
                        .isTrue());
            });
            assertThat(held).as(name).containsExactlyInAnyOrderElementsOf(wanted.subList(0, documents));
        }
    }

    @Test
    void aChainNeedsNoCommonTransaction() {
        KeyHandovers handovers = new KeyHandovers();
        IntStream.range(0, 3).forEach(i -> handovers.add(new KeyHandovers.Entry(i, 1), key(i), key(i + 1)));
        List<List<Long>> steps = new ArrayList<>();
        handovers.drain(
                step -> steps.add(step.stream().map(KeyHandovers.Entry::offset).toList()));
        assertThat(steps).containsExactly(List.of(2L), List.of(1L), List.of(0L));
    }
}
