package io.ostraka.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.time.ManualClock;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class WatchdogTest {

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
