package io.ostraka.security.login;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.ManualClock;
import io.ostraka.security.user.QualifiedName;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class LoginThrottleTest {
    private final List<Long> waitMillis = new ArrayList<>();

    /** Never advances, so all attempts arrive together. */
    private final ManualClock clock = new ManualClock() {
        @Override
        public boolean await(CompletableFuture<?> future, long nanosAtMost) {
            waitMillis.add(nanosAtMost / 1_000_000);
            return false;
        }
    };

    @Test
    void simultaneousGuessesTakeTurnsAndDelayNoOtherUser() {
        LoginThrottle throttle = new LoginThrottle(() -> 100);
        Operation operation = Operation.ofProcess("saslContinue", "admin", Deadline.never(clock));
        for (int i = 0; i < 400; i++) {
            assertThatThrownBy(() -> throttle.attempt(operation, new QualifiedName("ada", "admin"), () -> {
                        throw ScramExchange.failure("wrong password");
                    }))
                    .hasMessageContaining(i <= 300 ? "wrong password" : "too many");
        }
        assertThat(throttle.attempt(operation, new QualifiedName("bob", "admin"), () -> "checked"))
                .isEqualTo("checked");
        assertThat(waitMillis)
                .isEqualTo(LongStream.rangeClosed(1, 300)
                        .mapToObj(turn -> turn * 100)
                        .toList());
    }
}
