package io.ostraka.replication.raft;

import static io.ostraka.replication.raft.StallDetector.STALL_SAMPLES;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class StallDetectorTest {
    private final StallDetector detector = new StallDetector();

    @Test
    void aDiskThatIsAlwaysALittleBehindHasNotStalled() {
        for (int index = 0; index < 10 * STALL_SAMPLES; index++) {
            detector.sample(index + 5, index, index);
            assertThat(detector.trailsMajority(index, index + 5)).isFalse();
            assertThat(detector.isStalled()).isFalse();
        }
    }

    @Test
    void aLeaderThatTrailsStaysStalledUntilItHasSyncedTheEntry() {
        detector.sample(9, 7, 0);
        for (int i = 0; i < STALL_SAMPLES; i++) {
            assertThat(detector.trailsMajority(7, 9)).isFalse();
        }
        assertThat(detector.trailsMajority(8, 9)).isTrue();
        detector.sample(9, 8, 0);
        assertThat(detector.isStalled()).isTrue();
        detector.sample(9, 9, 0);
        assertThat(detector.isStalled()).isFalse();
    }

    @Test
    void aRequestThatHoldsTheLogIsAStallEvenIfTheFlushIndexCoversIt() {
        for (int i = 0; i <= STALL_SAMPLES; i++) {
            detector.sample(5, 9, 42);
        }
        assertThat(detector.isStalled()).isTrue();
    }

    @Test
    void onlyAnIdleLogNeedsProbes() {
        assertThat(IntStream.range(0, 3 * STALL_SAMPLES).filter(detector::needsProbe))
                .isEmpty();
        assertThat(IntStream.range(0, 3 * STALL_SAMPLES).filter(_ -> detector.needsProbe(1_000)))
                .hasSize(3);
    }
}
