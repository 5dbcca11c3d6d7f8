package io.ostraka.router.transaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.error.ErrorLabels;
import io.ostraka.core.memory.Ceiling;
import io.ostraka.core.memory.MemoryAccount;
import io.ostraka.core.memory.MemoryPool;
import io.ostraka.core.memory.MemoryUse;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Ids;
import io.ostraka.core.time.ManualClock;
import io.ostraka.core.time.Timeouts;
import io.ostraka.router.remote.Threads;
import io.ostraka.router.transaction.TransactionRunner.Aborted;
import io.ostraka.router.transaction.TransactionRunner.Committed;
import io.ostraka.router.transaction.TransactionRunner.Outcome;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.bson.BsonTimestamp;
import org.junit.jupiter.api.Test;

/** The transactions have no participants, and each wait advances a clock. */
class TransactionRunnerTest {
    private static final long MB = 1 << 20;
    private final CommandException overload =
            ErrorCode.TEMPORARILY_UNAVAILABLE.because("busy").asOverload().labelled(ErrorLabels.TRANSIENT);

    private Runnable duringWait = () -> {};
    private final ManualClock clock = new ManualClock() {
        @Override
        public boolean await(CompletableFuture<?> future, long nanosAtMost) {
            duringWait.run();
            pause(nanosAtMost);
            return future.isDone();
        }
    };
    private final RoutedTransactions transactions = new RoutedTransactions(
            null,
            new Threads(),
            _ -> new TransactionStart(new BsonTimestamp(), OptionalLong.empty()),
            clock,
            new Ids(clock, new Random(1)));
    private final List<RoutedTransaction> attempts = new ArrayList<>();
    private final MemoryPool pool = new MemoryPool(100 * MB);

    private TransactionRunner runner(long maxTimeMillis) {
        return transactions.runner(Operation.ofProcess("update", "db", Deadline.in(clock, maxTimeMillis)));
    }

    /** A body that throws on its first attempts, and then returns their number. */
    private Function<InternalTransaction, Integer> failing(int times, CommandException error) {
        return transaction -> {
            attempts.add(transactions.get(transaction.operation()));
            if (attempts.size() <= times) {
                throw error;
            }
            return attempts.size();
        };
    }

    @Test
    void anOverloadIsRetriedInANewTransaction() {
        assertThat(runner(0).run(failing(2, overload)))
                .isInstanceOfSatisfying(
                        Committed.class, done -> assertThat(done.result()).isEqualTo(3));
        assertThat(attempts.stream().map(RoutedTransaction::state))
                .containsExactly(
                        RoutedTransaction.State.ABORTED,
                        RoutedTransaction.State.ABORTED,
                        RoutedTransaction.State.COMMITTED);
        assertThat(attempts.stream().map(RoutedTransaction::id)).doesNotHaveDuplicates();
    }

    @Test
    void aLastingOverloadIsReturnedAtTheTimeLimitWithoutTheTransactionLabel() {
        Aborted<Integer> aborted = (Aborted<Integer>) runner(0).run(failing(Integer.MAX_VALUE, overload));
        assertThat(aborted.cause().labels()).containsExactly("SystemOverloadedError");
        assertThat(clock.nanos() / 1_000_000_000).isEqualTo(Timeouts.WRITE_RETRIES.seconds());
        assertThat(attempts).hasSizeLessThan(250);
    }

    @Test
    void theDeadlineEndsTheRetries() {
        assertThatThrownBy(() -> runner(500).run(failing(Integer.MAX_VALUE, overload)))
                .hasFieldOrPropertyWithValue("code", ErrorCode.MAX_TIME_MS_EXPIRED);
    }

    @Test
    void otherErrorsAbortOnceAndOnlySomeAreConflicts() {
        for (ErrorCode code : List.of(ErrorCode.WRITE_CONFLICT, ErrorCode.DUPLICATE_KEY, ErrorCode.HOST_UNREACHABLE)) {
            attempts.clear();
            Aborted<Integer> aborted = (Aborted<Integer>) runner(0).run(failing(1, code.because("failed")));
            assertThat(aborted.isConflict()).isEqualTo(code == ErrorCode.WRITE_CONFLICT);
            assertThat(attempts).hasSize(1);
        }
    }

    @Test
    void runOnceDoesNotRetry() {
        assertThat(runner(0).runOnce(failing(1, overload))).isInstanceOf(Aborted.class);
    }

    @Test
    void aCommitThatFailsWithoutAnAbortIsThrown() {
        assertThatThrownBy(() -> runner(0).run(transaction -> {
                    RoutedTransaction routed = transactions.get(transaction.operation());
                    routed.entriesApplied(-1);
                    return routed;
                }))
                .isInstanceOf(CommandException.class);
    }

    @Test
    void aTransactionThatTheRouterRefusesMemoryQueuesForIt() {
        List<MemoryAccount> others = fillPool();
        duringWait = () -> {
            assertThat(pool.waiting(MemoryUse.INDEX_ENTRIES)).isEqualTo(1);
            assertThat(attempts.getFirst().state()).isEqualTo(RoutedTransaction.State.ABORTED);
            others.forEach(MemoryAccount::close);
        };
        assertThat(runNeedingMemory()).isInstanceOf(Committed.class);
        assertThat(attempts).hasSize(2);
    }

    @Test
    void aFailureInTheMemoryQueueIsNotRetried() {
        var _ = fillPool();
        assertThatThrownBy(this::runNeedingMemory).hasFieldOrPropertyWithValue("code", ErrorCode.EXCEEDED_MEMORY_LIMIT);
        assertThat(attempts).hasSize(1);
    }

    private List<MemoryAccount> fillPool() {
        List<MemoryAccount> others =
                List.of(new MemoryAccount(pool, Ceiling.CLIENT), new MemoryAccount(pool, Ceiling.CLIENT));
        others.forEach(account ->
                account.admission().start(Ceiling.CLIENT, MemoryUse.DOCUMENTS, 35 * MB, clock, (_, _) -> {}));
        return others;
    }

    private Outcome<Boolean> runNeedingMemory() {
        try (MemoryAccount account = new MemoryAccount(pool, Ceiling.CLIENT)) {
            return account.call(() -> runner(0).run(transaction -> {
                attempts.add(transactions.get(transaction.operation()));
                account.hold(MemoryUse.INDEX_ENTRIES, 30 * MB);
                return true;
            }));
        }
    }
}
