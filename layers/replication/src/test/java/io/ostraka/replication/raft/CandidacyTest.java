package io.ostraka.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.time.ManualClock;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class CandidacyTest {
    private static final long DEFERRAL = TimeUnit.MILLISECONDS.toNanos(RaftTimes.DEFAULT.electionMax());

    private final ManualClock clock = new ManualClock();
    private final Candidacy candidacy = new Candidacy(clock, RaftTimes.DEFAULT, () -> true, _ -> 0);

    @Test
    void aMemberDefersForOneElectionTimeoutAfterEachLeader() {
        for (int leader = 0; leader < 2; leader++) {
            candidacy.recordLeader();
            clock.pause(10 * DEFERRAL);
            assertThat(candidacy.hasDeferred()).isFalse();
            clock.pause(DEFERRAL - 1);
            assertThat(candidacy.hasDeferred()).isFalse();
            clock.pause(1);
            assertThat(candidacy.hasDeferred()).isTrue();
        }
    }

    @Test
    void aFrozenMemberCanLeadButIsNotElectable() {
        candidacy.freeze(1);
        assertThat(candidacy.canLead()).isTrue();
        assertThat(candidacy.isElectable()).isFalse();
        clock.pause(TimeUnit.MILLISECONDS.toNanos(1));
        assertThat(candidacy.isElectable()).isTrue();
    }
}
