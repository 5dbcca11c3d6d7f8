package io.ostraka.router.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import org.junit.jupiter.api.Test;

class LatencyHistoryTest {
    @Test
    void keepsCountsAndQuantilesForADay() {
        LatencyHistory history = new LatencyHistory(0);
        for (int second = 1; second <= 86_400; second++) {
            history.add(second % 20 == 0 ? 80_000_000 : 1_000_000);
            history.tick(second * 1_000L);
        }
        assertThat(history.histograms(0, 3_600_000, 24)).allSatisfy(hour -> {
            double[] counts = hour.stream().mapToDouble(count -> count).toArray();
            assertThat(Math.round(Arrays.stream(counts).sum())).isEqualTo(3_600);
            assertThat(LatencyHistory.quantile(counts, 0.5)).isBetween(700L, 1_400L);
            assertThat(LatencyHistory.quantile(counts, 0.99)).isBetween(60_000L, 110_000L);
        });
        history.tick(200_000_000);
        assertThat(history.histograms(0, 200_000_000, 1).getFirst()).containsOnly(0.0);
    }
}
