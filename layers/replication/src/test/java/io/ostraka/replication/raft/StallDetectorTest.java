package io.ostraka.replication.raft;

import static io.ostraka.replication.raft.StallDetector.STALL_SAMPLES;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class StallDetectorTest {
    private final StallDetector detector = new StallDetector();

    private boolean stepsDownWithin(int samples, long last, long flushed, long majority) {
        return IntStream.range(0, samples).anyMatch(_ -> detector.trailsMajority(last, flushed, majority));
    }

    @Test
    void aLeaderMayBeOneSyncBehindDisksThatAreAsSlow() {
        int sync = 2 * STALL_SAMPLES;
        assertThat(stepsDownWithin(sync, 3, 1, 1)).isFalse();
        assertThat(stepsDownWithin(sync, 3, 2, 3)).isFalse();
        assertThat(stepsDownWithin(3 * sync, 3, 2, 3)).as("but not for good").isTrue();
    }

    @Test
    void aLongOutageOfAllDisksExcusesALaterStallOnlyUpToALimit() {
        assertThat(stepsDownWithin(100 * STALL_SAMPLES, 3, 1, 1)).isFalse();
        assertThat(stepsDownWithin(StallDetector.MAX_STALL_SAMPLES + 1, 3, 2, 3))
                .isTrue();
    }

    @Test
    void aSlowSyncAsAFollowerDoesNotExcuseANewLeader() {
        assertThat(stepsDownWithin(100 * STALL_SAMPLES, 2, 1, -1)).isFalse();
        assertThat(stepsDownWithin(STALL_SAMPLES + 1, 3, 2, 3)).isTrue();
    }

    @Test
    void anOutageOfTheFollowersDoesNotExcuseAStalledLeader() {
        assertThat(stepsDownWithin(100 * STALL_SAMPLES, 3, 1, 1)).isFalse();
        assertThat(stepsDownWithin(STALL_SAMPLES + 1, 3, 1, 3)).isTrue();
    }

    @Test
    void aDiskThatIsAlwaysALittleBehindHasNotStalled() {
        for (int index = 0; index < 10 * STALL_SAMPLES; index++) {
            detector.sample(index + 5, index, index);
            assertThat(detector.trailsMajority(index + 5, index, index + 5)).isFalse();
            assertThat(detector.isStalled()).isFalse();
        }
    }

    @Test
    void aLeaderThatTrailsStaysStalledUntilItHasSyncedTheEntry() {
        detector.sample(9, 7, 0);
        assertThat(stepsDownWithin(STALL_SAMPLES, 9, 7, 9)).isFalse();
        assertThat(detector.trailsMajority(9, 8, 9)).isTrue();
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
