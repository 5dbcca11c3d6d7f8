package io.ostraka.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.time.ManualClock;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

/** Simulates a primary that could write 10,000 documents a second. The cluster time counts the documents. */
@NullMarked
class FlowControlTest {
    private static final int BATCH = 10;

    private final ManualClock clock = new ManualClock();
    private final FlowControl flow = new FlowControl(clock);
    private final long[] applied = new long[2];
    private List<FlowControl.Report> reports = List.of();
    private long written;

    /** Runs with secondaries that apply this many documents per millisecond, and returns the primary's rate per second. */
    private long run(int seconds, int... rates) {
        long before = written;
        long turn = flow.request(BATCH);
        for (int millis = 0; millis < seconds * 1_000; millis++) {
            clock.pause(1_000_000);
            if (flow.waitNanos(turn, clock.nanos()) <= 0) {
                written += BATCH;
                flow.applied(BATCH);
                turn = flow.request(BATCH);
            }
            Arrays.setAll(applied, member -> Math.min(written, applied[member] + rates[member]));
            if (millis % 1_000 == 0) {
                reports = IntStream.range(0, applied.length)
                        .mapToObj(member ->
                                new FlowControl.Report("member" + member, applied[member], clock.nanos(), written))
                        .toList();
            }
            if (millis % 100 == 0) {
                flow.update(written, reports, 1);
            }
        }
        return (written - before) / seconds;
    }

    @Test
    void thePrimarySettlesAtTheRateOfTheMajorityAndRecovers() {
        run(30, 1, 0);
        assertThat(run(600, 1, 0)).isBetween(990L, 1_010L);
        assertThat(written - applied[0]).isLessThan(2_500);
        run(5, 20, 0);
        assertThat(run(5, 20, 0)).isEqualTo(10_000);
    }

    @Test
    void aSlightlySlowerSecondaryIsNotLeftBehind() {
        run(600, 6, 5);
        assertThat(written - applied[1]).isLessThan(3 * 5_000);
    }

    @Test
    void aSlowOrStalledMinorityDelaysNothing() {
        assertThat(run(60, 20, 2)).isEqualTo(10_000);
        assertThat(run(60, 20, 0)).isEqualTo(10_000);
    }

    @Test
    void aStalledMajorityLeavesTheMinimumRateUntilFlowControlIsDisabled() {
        run(5, 0, 0);
        assertThat(run(60, 0, 0)).isBetween(95L, 105L);
        flow.setEnabled(false);
        assertThat(run(60, 0, 0)).isGreaterThan(9_990);
    }
}
