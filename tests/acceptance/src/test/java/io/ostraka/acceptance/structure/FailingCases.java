package io.ostraka.acceptance.structure;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.testing.Seeds;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.condition.EnabledIf;

/** Input for {@link TestCommandTest}, which deactivates the condition. */
@EnabledIf("runsAlone")
class FailingCases {
    static boolean runsAlone() {
        return false;
    }

    @Test
    void passes() {
        assertThat(Seeds.fresh()).isEqualTo(Seeds.fresh());
    }

    @Test
    void failsAtOneOfManySeeds() {
        Seeds.failed(42);
        Seeds.failed(43);
        throw new AssertionError();
    }

    @TestFactory
    Stream<DynamicTest> failsInADynamicTest() {
        long seed = Seeds.fresh();
        return Stream.of(DynamicTest.dynamicTest("case", () -> {
            throw new AssertionError(seed);
        }));
    }
}
