package io.ostraka.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.time.Clock;
import io.ostraka.core.time.ManualClock;
import org.junit.jupiter.api.Test;

class ElectionTimeoutTest {
    private final Clock clock = new ManualClock();
    private final ElectionTimeout timeout = new ElectionTimeout(RaftTimes.DEFAULT, clock);
    private final LinkDelay link = new LinkDelay();

    private long after(int heartbeats, long delayMillis) {
        for (int i = 0; i < heartbeats; i++) {
            link.add(delayMillis * 1_000_000, delayMillis * 1_000_000);
        }
        return timeout.millis(link);
    }

    @Test
    void backsOffAfterRepeatedDelaysAndRecovers() {
        assertThat(after(10, 1)).isEqualTo(600);
        assertThat(after(1, 2_000)).isEqualTo(600);
        assertThat(after(1, 900)).isEqualTo(2_730);
        assertThat(after(64, 1)).isEqualTo(600);
        assertThat(after(64, 150)).isEqualTo(4_950);
        assertThat(after(64, 900)).isEqualTo(10_000);
    }

    @Test
    void aPausedLeaderBrieflyWaitsLongerUnlessTheTimeoutIsFixed() {
        assertThat(timeout.leaderMillis(link)).isEqualTo(600);
        clock.pause(2_000_000_000);
        assertThat(timeout.leaderMillis(link)).isEqualTo(10_000);
        timeout.tick();
        assertThat(timeout.leaderMillis(link)).isEqualTo(10_000);
        clock.pause(600_000_000);
        timeout.tick();
        assertThat(timeout.leaderMillis(link)).isEqualTo(600);

        timeout.configure(1_000);
        clock.pause(2_000_000_000);
        assertThat(timeout.leaderMillis(link)).isEqualTo(1_000);
    }

    @Test
    void aLargeWriteExtendsOnlyTheDefault() {
        timeout.expect(1 << 20);
        assertThat(timeout.millis(link)).isEqualTo(600);
        timeout.expect(256 << 20);
        assertThat(timeout.millis(link)).isEqualTo(8_192);
        timeout.configure(2_000);
        assertThat(timeout.millis(link)).isEqualTo(2_000);
    }
}
