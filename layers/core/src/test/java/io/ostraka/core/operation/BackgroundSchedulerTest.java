package io.ostraka.core.operation;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.time.ManualClock;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class BackgroundSchedulerTest {
    private static final long MILLI = 1_000_000;

    /** Finishes one client request in each interval that passes. */
    private final class ClientClock extends ManualClock {
        private long pausedLatency;
        private long interval = MILLI;

        void advance(long nanos, long latency) {
            for (long end = nanos() + nanos; nanos() < end; super.pause(MILLI)) {
                if (latency > 0 && nanos() % interval == 0) {
                    scheduler.recordLatency(latency);
                }
            }
        }

        @Override
        public void pause(long nanos) {
            advance(nanos, pausedLatency);
        }
    }

    private final ClientClock clock = new ClientClock();
    private final BackgroundScheduler scheduler = new BackgroundScheduler(clock);

    /** Runs a task beside clients with these latencies, and returns the share of the time in which it worked. */
    private double share(double pausedMillis, double workingMillis) {
        return share(pausedMillis, workingMillis, 10_000);
    }

    private double share(double pausedMillis, double workingMillis, int steps) {
        clock.pausedLatency = (long) (pausedMillis * MILLI);
        long start = clock.nanos();
        for (int step = 0; step < steps; step++) {
            long began = clock.nanos();
            clock.advance(10 * MILLI, (long) (workingMillis * MILLI));
            scheduler.pace(began);
        }
        return 10.0 * steps * MILLI / (clock.nanos() - start);
    }

    @Test
    void neverPausesWithoutClients() {
        assertThat(share(0, 0)).isEqualTo(1);
    }

    @Test
    void onlyProbesWhileClientsAreNotSlowed() {
        assertThat(share(20, 22)).isGreaterThan(0.95);
        assertThat(scheduler.isYielding()).isFalse();
    }

    @Test
    void yieldsAsMuchAsTheSettingRequires() {
        assertThat(share(1, 1.6)).isBetween(0.35, 0.55);
        scheduler.allowSlowdown(100);
        assertThat(share(1, 1.6)).isGreaterThan(0.9);
    }

    @Test
    void acceptsDelaysThatAreShortBesideTheIntervalBetweenRequests() {
        clock.interval = 7 * MILLI;
        assertThat(share(0.3, 1.5)).isEqualTo(1);
        assertThat(share(0.3, 30)).isLessThan(0.3);
    }

    @Test
    void aStallDuringAProbeDoesNotHideALaterSlowdown() {
        assertThat(share(1, 1)).isGreaterThan(0.95);
        var _ = share(500, 1, 230);
        assertThat(share(1, 30, 300)).isLessThan(0.5);
    }

    @Test
    void protectsRareRequestsToo() {
        clock.interval = 70 * MILLI;
        assertThat(share(1, 15)).isLessThan(0.7);
    }

    @Test
    void isNeverStarvedAndRecoversWhenClientsLeave() {
        assertThat(share(1, 100)).isBetween(0.18, 0.22);
        assertThat(scheduler.isYielding()).isTrue();
        assertThat(share(0, 0)).isGreaterThan(0.98);
    }

    @Test
    void doesNotBlameBackgroundWorkForASlowerWorkload() {
        assertThat(share(1, 1)).isGreaterThan(0.95);
        assertThat(share(10, 10)).isGreaterThan(0.9);
    }

    @Test
    void forgetsMeasurementsAfterAnIdlePeriod() {
        assertThat(share(1, 100)).isLessThan(0.3);
        clock.pause(60_000 * MILLI);
        assertThat(scheduler.isYielding()).isFalse();
    }
}
