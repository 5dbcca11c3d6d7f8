package io.ostraka.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.Phaser;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;

class ParallelShutdownTest {
    @Test
    void aHungMemberIsReported() {
        Semaphore hung = new Semaphore(0);
        try {
            assertThat(ParallelShutdown.run(List.of(hung), Semaphore::acquireUninterruptibly, Duration.ofMillis(10)))
                    .containsExactly(hung);
        } finally {
            hung.release();
        }
    }

    @Test
    void anInterruptedCallerWaitsForMembersThatStopTogether() {
        Phaser both = new Phaser(2);
        Thread.currentThread().interrupt();
        List<String> stuck =
                ParallelShutdown.run(List.of("a", "b"), _ -> both.arriveAndAwaitAdvance(), Duration.ofMinutes(1));
        assertThat(Thread.interrupted()).isTrue();
        assertThat(stuck).isEmpty();
        assertThat(both.getPhase()).isOne();
    }
}
