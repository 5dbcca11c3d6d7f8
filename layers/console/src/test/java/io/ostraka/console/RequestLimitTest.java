package io.ostraka.console;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** HTTP tasks share their permits fairly between sources. */
class RequestLimitTest {
    @Test
    void theBacklogOfOneSourceDoesNotDelayAnother() throws InterruptedException {
        RequestLimit limit = new RequestLimit(2);
        CompletableFuture<Integer> release = new CompletableFuture<>();
        AtomicInteger finished = new AtomicInteger();
        List<Thread> backlog = new ArrayList<>();
        try {
            for (int i = 0; i < 6; i++) {
                Thread thread =
                        Thread.ofPlatform().start(() -> finished.addAndGet(limit.runInTurn("busy", release::join)));
                backlog.add(thread);
                while (thread.getState() == Thread.State.RUNNABLE) {
                    Thread.onSpinWait();
                }
            }
            assertThat(limit.<Integer>runInTurn("other", finished::get)).isZero();
        } finally {
            release.complete(1);
        }
        for (Thread thread : backlog) {
            thread.join();
        }
        assertThat(finished).hasValue(backlog.size());
    }
}
