package io.ostraka.sharding.reshard;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.OptionalInt;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import org.bson.BsonTimestamp;
import org.junit.jupiter.api.Test;

class CatchUpPaceTest {
    @Test
    void aSmallSteadyLagCountsAsCaughtUp() {
        assertThat(caughtUpAt(_ -> 3)).hasValue(10);
    }

    @Test
    void aGrowingOrRecurringBacklogDoesNot() {
        assertThat(caughtUpAt(second -> second)).isEmpty();
        assertThat(caughtUpAt(second -> second % 8)).isEmpty();
    }

    private static OptionalInt caughtUpAt(IntUnaryOperator lag) {
        CatchUpPace pace = new CatchUpPace();
        return IntStream.range(0, 100)
                .filter(second -> pace.afterBatch(
                        new BsonTimestamp(second, 0).getValue(), true, (long) second + lag.applyAsInt(second)))
                .findFirst();
    }
}
