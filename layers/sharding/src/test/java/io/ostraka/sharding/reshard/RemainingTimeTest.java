package io.ostraka.sharding.reshard;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.sharding.reshard.RemainingTime.Step;
import org.junit.jupiter.api.Test;

class RemainingTimeTest {
    @Test
    void isUnknownBeforeAnyProgress() {
        assertThat(new RemainingTime().add(Step.FETCH, 0, 5, 100).seconds()).isEmpty();
    }

    @Test
    void aFinishedCloneStillLeavesTheVerification() {
        assertThat(new RemainingTime()
                        .add(Step.FETCH, 100, 10, 0)
                        .add(Step.VERIFY, 0, 0, 200)
                        .seconds())
                .hasValue(5);
    }

    @Test
    void aStepThatHasBegunUsesItsOwnSpeed() {
        assertThat(new RemainingTime()
                        .add(Step.FETCH, 100, 10, 0)
                        .add(Step.VERIFY, 50, 100, 150)
                        .seconds())
                .hasValue(300);
    }
}
