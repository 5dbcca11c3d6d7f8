package io.ostraka.sharding.lock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.time.ManualClock;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@NullMarked
class LockTableTest {
    private static final Namespace C = new Namespace("d", "c");
    private static final Namespace OTHER = new Namespace("d", "other");
    private static final ShardId A = new ShardId("a");
    private static final ShardId B = new ShardId("b");

    private Runnable whileWaiting = () -> {};

    /** Time passes only in waits. */
    private final ManualClock clock = new ManualClock() {
        @Override
        public boolean await(CompletableFuture<?> future, long nanosAtMost) {
            whileWaiting.run();
            pause(nanosAtMost);
            return future.isDone();
        }
    };

    private final LockTable table = new LockTable(clock);
    private final Operation operation = Operation.ofProcess("test", "admin", Deadline.never(clock));

    private static LockRequest request(String name) {
        return switch (name) {
            case "migration" -> LockRequest.migration(C, A, B);
            case "reverseMigration" -> LockRequest.migration(C, B, A);
            case "otherMigration" -> LockRequest.migration(OTHER, A, B);
            case "build" -> LockRequest.indexBuild(C);
            case "globalIndex" -> LockRequest.globalIndexChange(C);
            case "comparison" -> LockRequest.indexComparison(C);
            case "collMod" -> LockRequest.modification("collMod", C);
            case "otherCollMod" -> LockRequest.modification("collMod", OTHER);
            case "refine" -> LockRequest.keyChange("refine", C);
            case "resharding" -> LockRequest.resharding("reshardCollection", C, List.of(B));
            case "untrack" -> LockRequest.untrack(C);
            case "drop" -> LockRequest.drop(C);
            case "rename" -> LockRequest.rename(C, OTHER);
            case "renameOver" -> LockRequest.rename(OTHER, C);
            case "dropDatabase" -> LockRequest.dropDatabase("d");
            case "check" -> LockRequest.metadataCheck("d");
            case "movePrimary" -> LockRequest.movePrimary("d", A, B);
            case "removal" -> LockRequest.shardRemoval(B);
            default -> throw new IllegalArgumentException(name);
        };
    }

    private LockTable.Ticket acquire(String name) {
        return table.acquire(request(name), operation);
    }

    private boolean isFree(String name) {
        return table.tryAcquire(request(name))
                .map(ticket -> {
                    ticket.close();
                    return true;
                })
                .orElse(false);
    }

    private static void assertFails(ThrowingCallable action, ErrorCode code, String message) {
        assertThatThrownBy(action)
                .hasMessageContaining(message)
                .isInstanceOfSatisfying(
                        CommandException.class,
                        error -> assertThat(error.code()).isEqualTo(code));
    }

    @ParameterizedTest
    @CsvSource({
        "migration, reverseMigration check dropDatabase movePrimary otherCollMod, , build globalIndex collMod refine resharding untrack drop rename renameOver",
        "build, globalIndex movePrimary otherMigration otherCollMod, migration collMod refine resharding check, drop rename renameOver dropDatabase",
        "globalIndex, globalIndex build collMod drop renameOver dropDatabase check, migration refine resharding rename, ",
        "resharding, comparison check movePrimary otherMigration, migration build globalIndex collMod refine untrack resharding, drop rename renameOver",
        "movePrimary, migration build drop rename resharding check, movePrimary dropDatabase untrack removal, ",
        "otherMigration, collMod reverseMigration, migration, ",
        "drop, otherCollMod globalIndex, migration drop rename build resharding comparison dropDatabase check, ",
    })
    void aHolderAdmitsDelaysOrYields(String holder, String admitted, String delayed, String aborting) {
        for (String second : words(admitted + " " + delayed + " " + aborting)) {
            try (LockTable.Ticket held = acquire(holder)) {
                held.onAbort(held::close);
                assertThat(isFree(second)).as(second).isEqualTo(words(admitted).contains(second));
                if (words(delayed).contains(second)) {
                    assertThatThrownBy(() -> acquire(second)).as(second).hasMessageContaining("timed out");
                } else {
                    acquire(second).close();
                }
            }
        }
    }

    private static List<String> words(String text) {
        return List.of(String.valueOf(text).split(" ")).stream()
                .filter(word -> !word.equals("null"))
                .toList();
    }

    @Test
    void aWaitEndsAtTheTimeoutTheDeadlineOrAKill() {
        LockTable.Ticket build = acquire("build");
        assertFails(() -> acquire("collMod"), ErrorCode.LOCK_TIMEOUT, "createIndexes on 'd.c' holds the lock");
        assertFails(() -> acquire("migration"), ErrorCode.CONFLICTING_OPERATION_IN_PROGRESS, "chunks 'd.c'");
        assertFails(
                () -> table.acquire(request("collMod"), operation.task("collMod", Deadline.in(clock, 500))),
                ErrorCode.MAX_TIME_MS_EXPIRED,
                "time limit");
        whileWaiting = () -> {
            assertThat(table.describeWaiters().getFirst().toJson()).contains("waitingForLock", "collMod on 'd.c'");
            operation.kill(ErrorCode.INTERRUPTED.because("killed"));
        };
        assertFails(() -> acquire("collMod"), ErrorCode.INTERRUPTED, "killed");
        build.close();
        assertThat(table.describeWaiters()).isEmpty();
        assertThat(isFree("dropDatabase")).isTrue();
    }

    @Test
    void aStepDownEndsTheWaits() {
        var _ = acquire("globalIndex");
        whileWaiting = table::close;
        assertFails(
                () -> acquire("rename"), ErrorCode.INTERRUPTED_DUE_TO_REPL_STATE_CHANGE, "renameCollection on 'd.c'");
        assertThat(table.describeWaiters()).isEmpty();
        assertFails(() -> acquire("otherCollMod"), ErrorCode.INTERRUPTED_DUE_TO_REPL_STATE_CHANGE, "stepped down");
    }

    @Test
    void anExclusiveWaiterIsNotStarvedByOverlappingHolders() {
        LockTable.Ticket first = acquire("collMod");
        LockTable.Ticket check = table.enqueue(request("check"));
        assertThat(isFree("otherCollMod")).isFalse();
        first.close();
        check.awaitGrant(operation);
        assertThat(clock.nanos()).isZero();
    }

    @Test
    void aWaiterBehindALongOperationDelaysNobodyAndAbortsNothing() {
        var _ = acquire("movePrimary");
        AtomicInteger aborts = new AtomicInteger();
        acquire("build").onAbort(aborts::incrementAndGet);
        clock.pause(LockTable.LONG_OPERATION.toNanos());
        whileWaiting = () -> assertThat(isFree("otherCollMod")).isTrue();
        assertFails(() -> acquire("dropDatabase"), ErrorCode.LOCK_TIMEOUT, "movePrimary");
        assertThat(aborts).hasValue(0);
    }

    @Test
    void noMigrationStartsWhileAnotherIsBeingAborted() {
        LockTable.Ticket migration = acquire("migration");
        clock.pause(LockTable.LONG_OPERATION.toNanos());
        whileWaiting = () -> {
            assertThat(isFree("reverseMigration")).isFalse();
            migration.close();
        };
        acquire("collMod").close();
    }

    @Test
    void aDropDoesNotQueueBehindAWaitingMigration() {
        var _ = acquire("otherMigration");
        var _ = table.enqueue(request("migration"));
        assertThat(isFree("drop")).isTrue();
    }

    @Test
    void aRejectingHolderFailsRequestsAtOnceButYieldsToADrop() {
        LockTable.Ticket resharding = acquire("resharding");
        resharding.rejectWith(request -> ErrorCode.RESHARD_COLLECTION_IN_PROGRESS.because("%s", request));
        resharding.onAbort(resharding::close);
        assertFails(() -> acquire("build"), ErrorCode.RESHARD_COLLECTION_IN_PROGRESS, "createIndexes");
        acquire("drop").close();
        assertThat(clock.nanos()).isZero();
    }

    @Test
    void aStoppedHolderRejectsEvenADrop() {
        acquire("build").markStopped("damaged file");
        assertFails(() -> acquire("drop"), ErrorCode.LOCK_TIMEOUT, "damaged file");
        assertFails(() -> table.checkNoneStopped("d"), ErrorCode.LOCK_TIMEOUT, "damaged file");
        table.checkNoneStopped("dd");
        assertThat(clock.nanos()).isZero();
    }
}
