package io.ostraka.core.memory;

import static io.ostraka.core.memory.MemoryUse.CLIENT_REQUESTS;
import static io.ostraka.core.memory.MemoryUse.DOCUMENTS;
import static io.ostraka.core.memory.MemoryUse.OPERATORS;
import static io.ostraka.core.memory.MemoryUse.PARSED;
import static io.ostraka.core.memory.MemoryUse.REPLIES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.time.ManualClock;
import io.ostraka.core.time.Timeouts;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Each wait runs the other requests' steps on the waiter's own thread, and advances a clock. */
class MemoryAdmissionTest {
    private static final long MB = 1 << 20;
    private static final MemoryAdmission.Waiter NEVER = (_, _) -> {
        throw new AssertionError("The request must not wait");
    };

    private final MemoryPool pool = new MemoryPool(100 * MB);
    private final ManualClock clock = new ManualClock();
    private final MemoryAdmission.Waiter idle = (_, nanos) -> clock.pause(nanos);

    private MemoryAccount started(Ceiling ceiling, long megabytes) {
        MemoryAccount account = new MemoryAccount(pool, ceiling);
        account.admission().start(ceiling, PARSED, megabytes * MB, clock, NEVER);
        return account;
    }

    /** Leaves room for 17 MB of client work. Returns the account that exceeds the ceiling. */
    private MemoryAccount fill() {
        var _ = started(Ceiling.CLIENT, 35);
        return started(Ceiling.CLIENT, 30);
    }

    private MemoryPool.Ticket queued(Ceiling ceiling, long megabytes) {
        return pool.enqueue(new MemoryPool.Grant(ceiling), ceiling, megabytes * MB, PARSED);
    }

    @Test
    void aRequestWithoutAnAccountReservesNothing() {
        MemoryAccount uncharged = MemoryAccount.current();
        uncharged.admission().start(Ceiling.CLIENT, PARSED, MB, clock, NEVER);
        assertThat(uncharged.held(PARSED)).isZero();
        assertThat(uncharged.grantedBytes()).isZero();
    }

    @Test
    void aRefusedAttemptReleasesItsMemoryAndRunsAgain() {
        MemoryAccount blocker = fill();
        MemoryAccount request = started(Ceiling.CLIENT, 0);
        AtomicInteger attempts = new AtomicInteger();
        MemoryAdmission.Waiter waiter = (_, _) -> {
            assertThat(pool.reserved(REPLIES)).isZero();
            assertThat(pool.waiting(DOCUMENTS)).isOne();
            blocker.close();
        };
        assertThat(request.admission().repeating(() -> true, clock, waiter, () -> {
                    attempts.incrementAndGet();
                    request.hold(REPLIES, MB);
                    request.hold(DOCUMENTS, 20 * MB);
                    return "done";
                }))
                .isEqualTo("done");
        assertThat(attempts).hasValue(2);
    }

    @Test
    void anAttemptWithEffectsUsesTheUrgentCeilingAndIsNeverRepeated() {
        var _ = fill();
        MemoryAccount first = started(Ceiling.CLIENT, 0);
        assertThat(first.admission().repeating(() -> false, clock, NEVER, () -> {
                    first.hold(DOCUMENTS, 40 * MB);
                    return first.held(DOCUMENTS);
                }))
                .isEqualTo(40 * MB);
        MemoryAccount second = started(Ceiling.CLIENT, 0);
        assertThatThrownBy(() -> second.admission().repeating(() -> false, clock, NEVER, () -> {
                    second.hold(DOCUMENTS, 40 * MB);
                    return true;
                }))
                .matches(error -> ((CommandException) error).isOverload());
    }

    @Test
    void anOperatorThatGrowsInSmallStepsNeedsFewAttempts() {
        List<MemoryAccount> others = new ArrayList<>();
        MemoryAccount request = started(Ceiling.CLIENT, 0);
        AtomicInteger attempts = new AtomicInteger();
        Runnable release = () -> others.forEach(MemoryAccount::close);
        var _ = request.admission().repeating(() -> true, clock, (_, _) -> release.run(), () -> {
            attempts.incrementAndGet();
            MemoryAccount rival = new MemoryAccount(pool, Ceiling.CLUSTER_URGENT);
            others.add(rival);
            rival.hold(DOCUMENTS, pool.maxBytes() - pool.reserved(Ceiling.CLIENT));
            for (int i = 0; i < 32; i++) {
                request.add(OPERATORS, MB);
            }
            return true;
        });
        assertThat(attempts).hasValue(7);
    }

    @Test
    void smallerRequestsPassWhileTheOldestGetsTheRightToExceed() {
        MemoryAccount blocker = fill();
        MemoryPool.Ticket older = queued(Ceiling.CLIENT, 50);
        MemoryPool.Ticket younger = queued(Ceiling.CLIENT, 20);
        var _ = started(Ceiling.CLIENT, 5);
        var _ = started(Ceiling.CLIENT_URGENT, 20);
        blocker.close();
        assertThat(older.admitted).isDone();
        assertThat(younger.admitted).isNotDone();
    }

    @Test
    void aWaitEndsOnceTheQueueStandsStill() {
        MemoryAccount blocker = fill();
        MemoryPool.Ticket older = queued(Ceiling.CLIENT, 50);
        MemoryAccount request = new MemoryAccount(pool, Ceiling.CLIENT);
        assertThatThrownBy(() -> request.admission().start(Ceiling.CLIENT, PARSED, 20 * MB, clock, (_, nanos) -> {
                    clock.pause(nanos);
                    if (clock.nanos() == Timeouts.ADMISSION.nanos() / 2) {
                        blocker.close();
                    }
                }))
                .matches(error -> ((CommandException) error).isOverload());
        assertThat(older.admitted).isDone();
        assertThat(request.admission().waitedNanos()).isEqualTo(Timeouts.ADMISSION.nanos() * 3 / 2);
        assertThat(pool.waiting(PARSED)).isZero();
    }

    @Test
    void aWaitingMessageCountsOnceAndMakesRoomForUnreadOnes() {
        var _ = fill();
        MemoryAccount request = new MemoryAccount(pool, Ceiling.CLIENT_MESSAGE);
        assertThat(request.admission().receive(CLIENT_REQUESTS, 15 * MB, true, clock))
                .isTrue();
        var _ = queued(Ceiling.CLIENT_MESSAGE, 10);
        MemoryPool.Ticket unread = queued(Ceiling.CLIENT_MESSAGE, 10);
        assertThatThrownBy(() -> request.admission().start(Ceiling.CLIENT, PARSED, 0, clock, idle))
                .matches(error -> ((CommandException) error).isOverload());
        assertThat(clock.nanos()).isEqualTo(Timeouts.STALLED_ADMISSION.nanos());
        assertThat(pool.reserved(Ceiling.CLIENT_MESSAGE)).isEqualTo(25 * MB);
        assertThat(unread.admitted).isNotDone();
        request.close();
        assertThat(unread.admitted).isDone();
    }

    @Test
    void aMultiplexedMessageAndARequestBeforeLoginNeverWait() {
        var _ = queued(Ceiling.CLUSTER_MESSAGE, 40);
        assertThat(new MemoryAccount(pool, Ceiling.CLUSTER_MESSAGE)
                        .admission()
                        .receive(CLIENT_REQUESTS, 20 * MB, false, clock))
                .isFalse();
        var _ = started(Ceiling.LOGIN, 10);
        assertThatThrownBy(() -> started(Ceiling.LOGIN, 1)).isInstanceOf(CommandException.class);
        assertThat(clock.nanos()).isZero();
    }
}
