package io.ostraka.core.operation;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.time.Clock;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class KillSignalTest {
    @Test
    void aWaitThatTimesOutLeavesNoCallback() throws InterruptedException {
        CompletableFuture<Void> longLived = new CompletableFuture<>();
        KillSignal signal = new KillSignal(new CompletableFuture<>());
        for (int i = 0; i < 100; i++) {
            signal.await(longLived, Clock.SYSTEM, 0);
        }
        assertThat(longLived.getNumberOfDependents()).isZero();
    }
}
