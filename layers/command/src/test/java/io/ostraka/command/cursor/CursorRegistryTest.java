package io.ostraka.command.cursor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Client;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.User;
import io.ostraka.core.time.Ids;
import io.ostraka.core.time.ManualClock;
import java.time.Duration;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.bson.BsonDocument;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class CursorRegistryTest {
    private static final Client CLIENT = new Client(3, "127.0.0.1:5", Optional.empty(), User.NOBODY, false);

    private final ManualClock clock = new ManualClock() {
        @Override
        public boolean await(CompletableFuture<?> future, long nanosAtMost) throws InterruptedException {
            return SYSTEM.await(future, nanosAtMost);
        }
    };
    private final CursorRegistry registry = new CursorRegistry(
            new CursorRegistry.Limits(2, Duration.ofMinutes(10)), clock, new Ids(clock, new Random(1)));
    private final AtomicInteger closed = new AtomicInteger();
    private final CompletableFuture<RawDocument> gate = new CompletableFuture<>();

    private Operation operation() {
        return Operation.ofProcess("test", "db", Deadline.never(clock));
    }

    /** Has always one document more; from the second batch on it waits for the gate. */
    private OpenCursor endless() {
        return new OpenCursor() {
            private int batches;

            @Override
            public long bufferedBytes() {
                return 0;
            }

            @Override
            public boolean fill(BatchReply batch, Operation operation) {
                if (batches++ > 0) {
                    operation.await(gate);
                }
                return !batch.add(new RawBuilder().put("n", batches).build());
            }

            @Override
            public void close() {
                closed.incrementAndGet();
            }
        };
    }

    private long open() {
        RawDocument reply = registry.open(endless(), "db.c", BatchReply.first("db.c", 1), false, false, operation());
        return reply.find("cursor").document().find("id").int64();
    }

    private static void assertCode(Runnable call, ErrorCode code) {
        assertThatThrownBy(call::run)
                .isInstanceOfSatisfying(
                        CommandException.class,
                        error -> assertThat(error.code()).isEqualTo(code));
    }

    @Test
    void idleCursorsAreClosedAndUsedOnesAreNot() {
        gate.complete(RawDocument.EMPTY);
        long idle = open();
        clock.advance(Duration.ofMinutes(9));
        long used = open();
        clock.advance(Duration.ofMinutes(2));
        registry.closeIdle();
        assertThat(closed).hasValue(1);
        assertCode(() -> registry.next(idle, "db.c", 1, operation()), ErrorCode.CURSOR_NOT_FOUND);
        assertThat(registry.next(used, "db.c", 1, operation())).isNotNull();
    }

    @Test
    void onlyTheTimeSpentOnBatchesCountsTowardsTheLimitOfAQuery() {
        gate.complete(RawDocument.EMPTY);
        long id = openLimited("{find: 'c'}");
        clock.advance(Duration.ofMinutes(1));
        Deadline second = registry.nextDeadline(id).orElseThrow();
        assertThat(second.nanosLeft()).isEqualTo(100_000_000);

        clock.advance(Duration.ofMillis(30));
        assertThat(registry.next(id, "db.c", 1, Operation.ofProcess("getMore", "db", second)))
                .isNotNull();
        clock.advance(Duration.ofMinutes(1));
        assertThat(registry.nextDeadline(id).orElseThrow().nanosLeft()).isEqualTo(70_000_000);
    }

    @Test
    void aTailableCursorAndAChangeStreamHaveNoLimit() {
        assertThat(registry.nextDeadline(openLimited("{find: 'c', tailable: true}")))
                .isEmpty();
        assertThat(registry.nextDeadline(openLimited("{aggregate: 'c', pipeline: [{$changeStream: {}}]}")))
                .isEmpty();
    }

    private long openLimited(String json) {
        RawDocument request = RawDocument.of(BsonDocument.parse(json));
        Operation query = new Operation(
                1,
                CLIENT,
                request.firstName(),
                request,
                Operation.Options.of("db"),
                Deadline.in(clock, 100),
                clock.nanos());
        return registry.open(endless(), "db.c", BatchReply.first("db.c", 1), false, false, query)
                .find("cursor")
                .document()
                .find("id")
                .int64();
    }

    @Test
    void thereIsABoundAndARefusedCursorIsClosed() {
        assertThat(open()).isNotEqualTo(open());
        assertCode(this::open, ErrorCode.RESOURCE_EXHAUSTED);
        assertThat(closed).hasValue(1);
        registry.close();
        assertThat(closed).hasValue(3);
    }

    @Test
    void aCursorInUseIsUsedByOneAndEndsWhenKilled() throws Exception {
        long id = open();
        Operation user = operation();
        CompletableFuture<Throwable> ended = new CompletableFuture<>();
        Thread thread = Thread.startVirtualThread(() -> {
            try {
                registry.next(id, "db.c", 1, user);
            } catch (CommandException killed) {
                ended.complete(killed);
            }
        });
        while (!registry.all().getFirst().pinned()) {
            Thread.onSpinWait();
        }
        assertCode(() -> registry.next(id, "db.c", 1, operation()), ErrorCode.CURSOR_IN_USE);
        assertThat(registry.kill(id)).isTrue();
        assertThat(((CommandException) ended.get()).code()).isEqualTo(ErrorCode.CURSOR_KILLED);
        thread.join();
        assertThat(closed).hasValue(1);
        assertThat(registry.kill(id)).isFalse();
    }
}
