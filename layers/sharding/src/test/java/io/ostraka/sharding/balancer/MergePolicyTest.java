package io.ostraka.sharding.balancer;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class MergePolicyTest {
    private static final long CHUNK = 100;

    @Test
    void neighboursAreMergedWhileTheyHoldLessThanHalf() {
        assertThat(MergePolicy.merges(List.of(10L, 10L, 10L), CHUNK)).containsExactly(new int[] {0, 2});
        assertThat(MergePolicy.merges(List.of(30L, 30L, 10L), CHUNK)).containsExactly(new int[] {1, 2});
        assertThat(MergePolicy.merges(List.of(10L, 60L, 10L), CHUNK)).isEmpty();
        assertThat(MergePolicy.merges(List.of(10L), CHUNK)).isEmpty();
        assertThat(MergePolicy.merges(List.of(), CHUNK)).isEmpty();
    }

    @Test
    void whatWasMergedIsNeitherSplitNorMergedAgain() {
        for (int seed = 0; seed < 10_000; seed++) {
            Random random = new Random(seed);
            List<Long> now = new ArrayList<>();
            for (int i = random.nextInt(20); i > 0; i--) {
                now.add(random.nextLong(CHUNK * 6 / 5));
            }
            List<int[]> merges = MergePolicy.merges(now, CHUNK);
            for (int i = merges.size() - 1; i >= 0; i--) {
                List<Long> merged = now.subList(merges.get(i)[0], merges.get(i)[1] + 1);
                long together = merged.stream().mapToLong(Long::longValue).sum();
                assertThat(together).as("seed %d", seed).isLessThan(CHUNK / 2);
                merged.clear();
                now.add(merges.get(i)[0], together);
            }
            assertThat(MergePolicy.merges(now, CHUNK)).as("seed %d", seed).isEmpty();
        }
    }
}
