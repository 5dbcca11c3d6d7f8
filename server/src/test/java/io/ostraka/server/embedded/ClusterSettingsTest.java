package io.ostraka.server.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.server.process.MemberProcess;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class ClusterSettingsTest {
    private static final long HOUR_MILLIS = 3_600_000;

    @Test
    void theDefaultOrphanDelayReadsAsAnHourButFollowsTheHistory() {
        Duration delay = ClusterSettings.DEFAULT.orphanDelay();

        assertThat(delay.toMillis()).isEqualTo(HOUR_MILLIS);
        assertThat(ClusterSettings.DEFAULT.withOrphanDelay(delay).orphanDelayMillis())
                .isEqualTo(MemberProcess.Settings.DEFAULT_ORPHAN_DELAY);
        assertThat(ClusterSettings.DEFAULT.withOrphanDelay(Duration.ofHours(1)).orphanDelayMillis())
                .isEqualTo(HOUR_MILLIS);
    }
}
