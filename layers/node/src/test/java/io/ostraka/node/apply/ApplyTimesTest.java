package io.ostraka.node.apply;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class ApplyTimesTest {
    private static final long STEP_NANOS = 100_000;

    private final ApplyTimes times = new ApplyTimes();

    @Test
    void recentWritesAreExact() {
        record(1_000);
        assertThat(times.appliedBy(500 * STEP_NANOS - 1)).isEqualTo(499);
        assertThat(times.appliedBy(500 * STEP_NANOS)).isEqualTo(500);
        assertThat(times.decidedBy(500 * STEP_NANOS)).isEqualTo(500);
        assertThat(times.appliedBy(-1)).isZero();
    }

    @Test
    void olderAnswersAreLateByASmallShareOfTheirAgeAndNeverEarly() {
        int batches = 1_000_000;
        record(batches);
        for (long batch = 0; batch < batches; batch += 997) {
            assertThat(times.appliedBy(batch * STEP_NANOS)).isBetween(batch, batch + (batches - batch) / 10);
        }
    }

    private void record(int batches) {
        for (int batch = 0; batch < batches; batch++) {
            times.record(batch * STEP_NANOS, batch, List.of());
        }
    }
}
