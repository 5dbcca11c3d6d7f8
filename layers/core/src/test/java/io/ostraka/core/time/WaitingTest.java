package io.ostraka.core.time;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class WaitingTest {
    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

    @Test
    void aRoundMovesByAtMostHalfItsIntervalAndHalfASecond() {
        assertThat(Waiting.untilNextRound(Clock.SYSTEM, SECOND / 4)).isBetween(SECOND / 8, 3 * SECOND / 8);
        assertThat(Waiting.untilNextRound(Clock.SYSTEM, 60 * SECOND)).isBetween(119 * SECOND / 2, 121 * SECOND / 2);
    }

    @Test
    void aWaitEndsWithItsFutureItsTimeoutOrAnInterrupt() throws InterruptedException {
        CompletableFuture<Void> failing = CompletableFuture.runAsync(
                () -> {
                    throw new IllegalStateException();
                },
                Thread::startVirtualThread);
        assertThat(Waiting.awaitOwn(Clock.SYSTEM, failing, 600 * SECOND)).isTrue();
        assertThat(Waiting.awaitOwn(Clock.SYSTEM, new CompletableFuture<>(), 1_000))
                .isFalse();

        Thread.currentThread().interrupt();
        assertThatThrownBy(() -> Waiting.awaitOwn(Clock.SYSTEM, new CompletableFuture<>(), 600 * SECOND))
                .isInstanceOf(InterruptedException.class);
    }
}
