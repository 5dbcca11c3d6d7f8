package io.ostraka.wire.replicaset;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConfigRequestsTest {
    @ParameterizedTest
    @CsvSource({"25000,MaxTimeMSExpired", "600000,ConfigServerUnreachable", "0,ConfigServerUnreachable"})
    void aTimeoutNamesTheShorterLimit(long maxTimeMillis, String codeName) {
        Operation operation = Operation.ofProcess("insert", "d", Deadline.in(Clock.SYSTEM, maxTimeMillis));

        assertThatThrownBy(() -> ConfigRequests.withTimeout(operation, _ -> {
                    throw ErrorCode.MAX_TIME_MS_EXPIRED.because("operation exceeded time limit");
                }))
                .isInstanceOfSatisfying(
                        CommandException.class,
                        error -> assertThat(error.codeName()).isEqualTo(codeName));
    }
}
