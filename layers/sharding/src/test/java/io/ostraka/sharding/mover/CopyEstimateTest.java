package io.ostraka.sharding.mover;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.time.Clock;
import io.ostraka.core.time.ManualClock;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CopyEstimateTest {
    @ParameterizedTest
    @CsvSource({"0, 0, -1", "0, 250, 30", "900, 250, 30", "0, 999, 1", "0, 1000, 0", "0, 1200, 0"})
    void extrapolatesOnlyTheTimeSpentCopying(long preparingSeconds, long copied, long expectedSeconds) {
        Clock clock = new ManualClock();
        MoveSteps steps = new MoveSteps(clock);
        clock.pause(TimeUnit.SECONDS.toNanos(preparingSeconds));
        steps.at(MoveSteps.Step.CLONE);
        clock.pause(TimeUnit.SECONDS.toNanos(10));
        steps.gave(1, copied);
        assertThat(steps.progress(1_000)
                        .getInt64("remainingOperationTimeEstimatedSecs")
                        .getValue())
                .isEqualTo(expectedSeconds);
    }
}
