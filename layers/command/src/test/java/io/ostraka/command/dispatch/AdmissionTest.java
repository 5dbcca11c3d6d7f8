package io.ostraka.command.dispatch;

import static io.ostraka.command.dispatch.CommandRequirements.Kind.READ;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.memory.Ceiling;
import io.ostraka.core.memory.MemoryAccount;
import io.ostraka.core.memory.MemoryPool;
import io.ostraka.core.memory.MemoryUse;
import io.ostraka.core.operation.Client;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.concurrent.locks.StampedLock;
import java.util.function.Consumer;
import org.bson.BsonDocument;
import org.junit.jupiter.api.Test;

class AdmissionTest {
    private static final String FIND = "{find: 'c'}";
    private static final long AMPLE_MILLIS = 30_000;

    private final Admission admission = new Admission(1, 1);

    @Test
    void admitsOthersDuringAWaitForAResult() {
        CompletableFuture<Boolean> result = new CompletableFuture<>();
        assertAdmitsDuring(operation -> operation.await(result), () -> result.complete(true));
    }

    @Test
    void admitsOthersDuringAWaitForALock() {
        ReentrantLock lock = new ReentrantLock();
        operation(FIND, AMPLE_MILLIS).awaitLock(lock, 0);
        assertAdmitsDuring(operation -> operation.awaitLock(lock, Long.MAX_VALUE), lock::unlock);
    }

    @Test
    void aKillEndsAWaitForALock() {
        Lock lock = new StampedLock().asWriteLock();
        Operation operation = operation(FIND, AMPLE_MILLIS);
        operation.awaitLock(lock, 0);
        operation.kill(ErrorCode.INTERRUPTED.because("killed"));
        assertThatThrownBy(() -> operation.awaitLock(lock, Long.MAX_VALUE)).hasMessage("killed");
        assertThat(operation.deadline().hasPassed()).isFalse();
    }

    @Test
    void admitsOthersDuringAWaitForMemory() {
        MemoryPool pool = new MemoryPool(10 << 20);
        try (MemoryAccount held = new MemoryAccount(pool, Ceiling.CLIENT);
                MemoryAccount wanted = new MemoryAccount(pool, Ceiling.CLIENT)) {
            held.hold(MemoryUse.DOCUMENTS, 5 << 20);
            assertAdmitsDuring(
                    operation -> wanted.admission()
                            .start(Ceiling.CLIENT, MemoryUse.PARSED, 5 << 20, Clock.SYSTEM, operation::waitFor),
                    held::close);
        }
    }

    @Test
    void countsARequestAgainAfterItsWait() {
        run(operation(FIND, AMPLE_MILLIS), operation -> {
            operation.sleep(Duration.ofNanos(1));
            assertThatThrownBy(() -> run(operation(FIND, 1), _ -> {})).hasMessageContaining("admission");
        });
    }

    @Test
    void listsAndKillsQueuedRequests() {
        run(operation(FIND, AMPLE_MILLIS), _ -> {
            run(operation("{aggregate: 1, pipeline: [{$currentOp: {}}]}", 1), _ -> {});
            Operation killed = operation(FIND, AMPLE_MILLIS);
            killed.kill(ErrorCode.INTERRUPTED.because("killed"));
            assertThatThrownBy(() -> run(killed, _ -> {})).hasMessage("killed");
        });
    }

    private void assertAdmitsDuring(Consumer<Operation> wait, Runnable endWait) {
        CompletableFuture<Boolean> admitted = new CompletableFuture<>();
        CompletableFuture<Void> waiter = CompletableFuture.runAsync(
                () -> run(operation(FIND, AMPLE_MILLIS), operation -> {
                    admitted.complete(true);
                    wait.accept(operation);
                }),
                Thread::startVirtualThread);
        admitted.join();
        run(operation(FIND, AMPLE_MILLIS), _ -> {
            endWait.run();
            waiter.join(); // It resumes although this request has the only permit.
        });
    }

    private void run(Operation operation, Consumer<Operation> command) {
        try (var _ = admission.enter(READ, operation)) {
            command.accept(operation);
        }
    }

    private static Operation operation(String json, long timeoutMillis) {
        BsonDocument request = BsonDocument.parse(json);
        return new Operation(
                1,
                Client.INTERNAL,
                request.getFirstKey(),
                RawDocument.of(request),
                Operation.Options.of("admin"),
                Deadline.in(Clock.SYSTEM, timeoutMillis),
                Clock.SYSTEM.nanos());
    }
}
