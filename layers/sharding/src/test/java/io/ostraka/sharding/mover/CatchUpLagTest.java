package io.ostraka.sharding.mover;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.IntUnaryOperator;
import org.bson.BsonTimestamp;
import org.junit.jupiter.api.Test;

class CatchUpLagTest {
    @Test
    void steadyOverloadDiverges() {
        assertThat(diverges(60, _ -> 62)).isTrue();
    }

    @Test
    void repeatedBurstsDivergeOnlyIfTheyAccumulate() {
        assertThat(diverges(60, minute -> minute % 60 == 0 ? 5_000 : 10)).isTrue();
        assertThat(diverges(60, minute -> minute % 60 == 0 ? 2_000 : 10)).isFalse();
    }

    @Test
    void aBurstOfAnHourOnlyDelays() {
        assertThat(diverges(600, minute -> minute >= 15 && minute < 75 ? 3_000 : 50))
                .isFalse();
    }

    @Test
    void aLongCloneToleratesALongerBurst() {
        assertThat(diverges(36_000, minute -> minute >= 600 && minute < 800 ? 120 : 55))
                .isFalse();
    }

    /** Replays a day of writes, given the seconds needed to apply each minute of them. */
    private static boolean diverges(int cloneSeconds, IntUnaryOperator secondsToApply) {
        CatchUpLag lag = new CatchUpLag();
        int now = cloneSeconds;
        for (int minute = 0; minute < 24 * 60; minute++) {
            int position = 60 * minute;
            now = Math.max(now, position);
            lag.afterBatch(
                    new BsonTimestamp(position, 0).getValue(), now > position, new BsonTimestamp(now, 0).getValue());
            now += secondsToApply.applyAsInt(minute);
        }
        return lag.isDiverging();
    }
}
