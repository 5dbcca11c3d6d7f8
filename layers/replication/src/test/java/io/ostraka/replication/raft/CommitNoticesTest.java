package io.ostraka.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class CommitNoticesTest {
    private static final long MILLI = 1_000_000;

    private final CommitNotices notices = new CommitNotices();

    private void appendAt(long... millis) {
        for (long each : millis) {
            notices.sent(each * MILLI, true);
        }
    }

    @Test
    void aSingleWriteIsAnnouncedAtOnce() {
        appendAt(0, 500, 1_000, 1_500);

        assertThat(notices.holdNanos(1_501 * MILLI, false)).isZero();
    }

    @Test
    void aStreamHoldsEachNoticeForALimitedTime() {
        appendAt(0, 5, 10);

        assertThat(notices.holdNanos(11 * MILLI, false)).isEqualTo(CommitNotices.MAX_HOLD_NANOS);
        assertThat(notices.holdNanos(21 * MILLI, false)).isEqualTo(CommitNotices.MAX_HOLD_NANOS - 10 * MILLI);
        assertThat(notices.holdNanos(11 * MILLI + CommitNotices.MAX_HOLD_NANOS, false))
                .isZero();
    }

    @Test
    void anUrgentNoticeStaysDueUntilItIsSent() {
        appendAt(0, 5, 10);

        assertThat(notices.holdNanos(11 * MILLI, true)).isZero();
        assertThat(notices.holdNanos(12 * MILLI, false)).isZero();

        appendAt(13);
        assertThat(notices.holdNanos(14 * MILLI, false)).isPositive();
    }

    @Test
    void aPauseEndsAStream() {
        appendAt(0, 5, 10, 1_000);

        assertThat(notices.holdNanos(1_001 * MILLI, false)).isZero();
    }
}
