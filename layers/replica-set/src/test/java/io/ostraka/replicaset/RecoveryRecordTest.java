package io.ostraka.replicaset;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class RecoveryRecordTest {
    private static final RecoveryRecord LOSS = new RecoveryRecord(50, 1_000, List.of("a:11"), true, null, false);

    @Test
    void aRecoveryThatLosesNothingKeepsARecentLoss() {
        RecoveryRecord stored = new RecoveryRecord(90, 2_000, List.of("b:11"), false, null, false).after(LOSS);

        assertThat(stored).isEqualTo(new RecoveryRecord(50, 1_000, List.of("a:11", "b:11"), true, null, false));
        assertThat(stored.retainsOrphansOf(40, 3_000)).isTrue();
    }

    @Test
    void anOldLossIsForgotten() {
        RecoveryRecord later =
                new RecoveryRecord(90, Duration.ofDays(2).toMillis(), List.of("b:11"), false, null, false);

        assertThat(later.after(LOSS)).isEqualTo(later);
    }

    @Test
    void aSecondLossRemembersThatThereWasAnother() {
        RecoveryRecord second = new RecoveryRecord(90, 2_000, List.of("b:11"), true, null, false).after(LOSS);
        assertThat(second).isEqualTo(new RecoveryRecord(90, 2_000, List.of("b:11"), true, null, true));
    }
}
