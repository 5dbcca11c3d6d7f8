package io.ostraka.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class WatchdogTest {
    private static final class ManualClock implements Clock {
        long nanos;

        @Override
        public long wallMillis() {
            return nanos / 1_000_000;
        }

        @Override
        public long nanos() {
            return nanos;
        }

        @Override
        public boolean await(CompletableFuture<?> future, long timeout) {
            return future.isDone();
        }

        @Override
        public void pause(long duration) {
            nanos += duration;
        }
    }

    @Test
    void reportsOneMinuteAfterTheSchedulerStops() {
        ManualClock clock = new ManualClock();
        List<Long> reportedAt = new ArrayList<>();
        new Watchdog(
                        probe -> {
                            if (clock.wallMillis() < 500_000) {
                                probe.run();
                            }
                        },
                        clock,
                        _ -> reportedAt.add(clock.wallMillis()))
                .run();
        assertThat(reportedAt).containsExactly(560_000L);
    }
}
