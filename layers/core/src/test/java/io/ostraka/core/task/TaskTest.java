package io.ostraka.core.task;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.time.ManualClock;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.bson.BsonDocument;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class TaskTest {
    /** Ends each wait of less than an hour at once, and records its length in milliseconds. */
    private static final class SkippingClock extends ManualClock {
        final List<Long> skipped = new CopyOnWriteArrayList<>();

        @Override
        public boolean await(CompletableFuture<?> future, long nanos) throws InterruptedException {
            if (nanos >= Duration.ofHours(1).toNanos()) {
                return SYSTEM.await(future, nanos);
            }
            skipped.add(nanos / 1_000_000);
            return future.isDone();
        }
    }

    private final SkippingClock clock = new SkippingClock();
    private final TaskRunner runner = new TaskRunner(clock);
    private final TaskScope scope = runner.newScope();
    private final AtomicInteger steps = new AtomicInteger();
    private final CompletableFuture<Void> reached = new CompletableFuture<>();

    @AfterEach
    void close() {
        scope.close();
    }

    private Trigger park() {
        reached.complete(null);
        return Trigger.WHEN_WOKEN;
    }

    @Test
    void retriesBackOffToTheLimitAndRestartAfterASuccess() {
        scope.task("t").backoffUpTo(Duration.ofSeconds(3)).start(Trigger.NOW, _ -> switch (steps.incrementAndGet()) {
            case 6 -> Trigger.NOW;
            case 8 -> park();
            default -> throw new IllegalStateException("failed");
        });
        reached.join();

        assertThat(clock.skipped).containsExactly(500L, 1_000L, 2_000L, 3_000L, 3_000L, 500L);
    }

    @Test
    void aPeriodicTaskKeepsItsIntervalAfterFailuresAndErrors() {
        Task task = scope.task("t");
        task.every(Duration.ofSeconds(7), _ -> {
            switch (steps.incrementAndGet()) {
                case 1 -> throw ErrorCode.HOST_UNREACHABLE.because("unreachable");
                case 2 -> throw new OutOfMemoryError("thrown by the test");
                default -> {
                    task.stop();
                    reached.complete(null);
                }
            }
        });
        reached.join();
        scope.close();

        assertThat(steps).hasValue(3);
        assertThat(clock.skipped).containsExactly(7_000L, 7_000L, 7_000L);
    }

    @Test
    void anEventOrAWakeDuringAStepRunsTheNextStep() throws InterruptedException {
        BlockingQueue<Integer> ran = new LinkedBlockingQueue<>();
        CompletableFuture<Void> event = new CompletableFuture<>();
        Task task = scope.task("t");
        task.start(Trigger.on(event), _ -> {
            if (steps.incrementAndGet() == 1) {
                task.wake();
            }
            ran.add(steps.get());
            return Trigger.WHEN_WOKEN;
        });

        event.complete(null);

        assertThat(List.of(ran.take(), ran.take())).containsExactly(1, 2);
        task.wake();
        assertThat(ran.take()).isEqualTo(3);
    }

    @Test
    void closingAScopeKillsAndAwaitsOnlyItsOwnSteps() {
        AtomicBoolean finished = new AtomicBoolean();
        try (TaskScope other = runner.newScope()) {
            Task survivor = other.task("survivor");
            survivor.start(Trigger.WHEN_WOKEN, _ -> Trigger.DONE);
            scope.task("t").once(operation -> {
                reached.complete(null);
                try {
                    operation.sleep(Duration.ofDays(1));
                } finally {
                    finished.set(true);
                }
            });
            reached.join();

            scope.close();

            assertThat(finished).isTrue();
            assertThat(survivor.isRunning()).isTrue();
            assertThat(runner.describe())
                    .containsExactly(BsonDocument.parse("{desc: 'survivor', op: 'none', active: false}"));
        }
    }

    @Test
    void closingInterruptsAStepThatAnAwaitedStepWaitsFor() {
        CountDownLatch started = new CountDownLatch(1);
        CompletableFuture<Void> interrupted = new CompletableFuture<>();
        scope.task("awaited").execute(interrupted::join);
        scope.task("remote").interruptible().execute(() -> {
            try {
                started.await();
            } catch (InterruptedException _) {
                interrupted.complete(null);
            }
        });

        scope.close();

        assertThat(interrupted).isDone();
    }

    @Test
    void anEndedScopeRunsNoStepAndRejectsJobsWithItsReason() {
        scope.end(ErrorCode.NOT_WRITABLE_PRIMARY.because("not primary"));

        Task task = scope.task("t");
        task.once(_ -> steps.incrementAndGet());
        task.stop();

        assertThat(steps).hasValue(0);
        assertThatThrownBy(() -> scope.task("job").execute(steps::incrementAndGet))
                .hasMessageContaining("not primary");
    }

    @Test
    void aFailingTaskShowsItsError() {
        scope.task("t").once(operation -> {
            if (steps.incrementAndGet() == 1) {
                throw new IllegalStateException("damaged");
            }
            reached.complete(null);
            operation.sleep(Duration.ofDays(1));
        });
        reached.join();

        assertThat(runner.describe())
                .containsExactly(
                        BsonDocument.parse(
                                "{desc: 't', op: 'none', active: true, lastError: 'java.lang.IllegalStateException: damaged'}"));
    }
}
