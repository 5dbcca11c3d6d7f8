package io.ostraka.acceptance.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class SchedulerTest {
    private static final int PAUSES = 100_000;

    @Test
    @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void aPlatformThreadCanUseTheClockWithoutADeadlock() throws InterruptedException {
        Scheduler scheduler = new Scheduler(1);
        AtomicBoolean ended = new AtomicBoolean();
        Thread outside = Thread.ofPlatform().daemon().start(() -> {
            // The interrupt ends each wait as soon as its timer is added, which keeps the timers contended.
            for (int i = 0; i < 10 * PAUSES && !ended.get(); i++) {
                Thread.currentThread().interrupt();
                scheduler.pause(0);
            }
        });

        scheduler.run(() -> {
            for (int i = 0; i < PAUSES; i++) {
                scheduler.pause(1);
            }
        });
        ended.set(true);
        outside.join();

        assertThat(scheduler.steps()).isGreaterThan(PAUSES);
    }
}
