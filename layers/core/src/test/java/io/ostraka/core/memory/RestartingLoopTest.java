package io.ostraka.core.memory;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.time.Clock;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class RestartingLoopTest {
    @Test
    void restartsEvenIfTheReportRunsOutOfMemory() throws InterruptedException {
        AtomicInteger runs = new AtomicInteger();
        AtomicInteger reports = new AtomicInteger();
        Thread.ofPlatform()
                .uncaughtExceptionHandler((_, _) -> failOnce(reports))
                .start(new RestartingLoop(Clock.SYSTEM, () -> failOnce(runs)))
                .join();
        assertThat(runs).hasValue(2);
        assertThat(reports).hasValue(2);
    }

    private static void failOnce(AtomicInteger calls) {
        if (calls.incrementAndGet() == 1) {
            throw new OutOfMemoryError();
        }
    }
}
