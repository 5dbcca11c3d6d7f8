package io.ostraka.sharding.mover;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.sharding.mover.CatchUpRounds.Action;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class CatchUpRoundsTest {
    @Test
    void aRecipientThatGainsContinuesDespiteABurst() {
        assertThat(afterRounds(600, 300, 900, 400, 100)).isEqualTo(Action.CONTINUE);
    }

    @Test
    void aSmallGrowingBacklogIsClearedInTheCriticalSection() {
        assertThat(afterRounds(2, 3, 1)).isEqualTo(Action.ENTER_CRITICAL_SECTION);
    }

    @Test
    void aLargeGrowingBacklogAborts() {
        assertThat(afterRounds(20, 40, 80)).isEqualTo(Action.ABORT);
    }

    private static Action afterRounds(int... seconds) {
        CatchUpRounds rounds = new CatchUpRounds();
        long now = 1;
        Action action = rounds.afterBatch(0, true, now, now);
        for (int length : seconds) {
            long reached = now;
            now += TimeUnit.SECONDS.toNanos(length);
            action = rounds.afterBatch(reached, true, now, now);
        }
        return action;
    }
}
