package io.ostraka.core.operation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.time.Clock;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class OperationWaitTest {
    @Test
    void aFailedFutureDoesNotHideAKill() {
        Operation operation = Operation.ofProcess("test", "admin", Deadline.never(Clock.SYSTEM));
        CompletableFuture<Void> failed = CompletableFuture.failedFuture(new IllegalStateException("closed"));
        assertThat(operation.waitFor(failed, 0)).isTrue();
        CommandException reason = ErrorCode.INTERRUPTED_AT_SHUTDOWN.because("interrupted at shutdown");
        operation.kill(reason);
        assertThatThrownBy(() -> operation.waitFor(failed, 0)).hasMessage(reason.getMessage());
        assertThat(operation.waitFor(CompletableFuture.completedFuture(1), 0)).isTrue();
    }
}
