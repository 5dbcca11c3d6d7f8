package io.ostraka.node.write;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.command.request.write.FenceRequests;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.time.ManualClock;
import io.ostraka.node.lock.LockSet;
import io.ostraka.node.lock.LockTables;
import io.ostraka.replication.Leadership;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class WriteFencesTest {
    private static final int COLLECTION = 7;
    private static final RecordId RECORD = RecordId.of(1);
    private static final Duration MOST_OF_A_LEASE = Duration.ofMillis(FenceRequests.LEASE_MILLIS - 1);

    private final ManualClock clock = new ManualClock();
    private final LockTables locks = new LockTables(new Leadership(new UUID(0, 0), 1));
    private final WriteFences fences = new WriteFences(locks);

    @Test
    void aFenceRejectsTheKeyChangesOfItsCollectionUntilItsRouterGoesSilent() {
        add(1);
        assertThat(fences.admitKeyChange(COLLECTION + 1, RECORD, clock)).isTrue();
        clock.advance(MOST_OF_A_LEASE);
        assertThat(fences.renew(1, clock)).isTrue();
        clock.advance(MOST_OF_A_LEASE);
        fences.expire();
        assertThat(fences.admitKeyChange(COLLECTION, RECORD, clock)).isFalse();
        assertThat(fences.hasAdmittedKeyChange(COLLECTION)).isFalse();

        clock.advance(MOST_OF_A_LEASE);
        fences.expire();
        assertThat(locks.isHeld(COLLECTION, RecordId.of(Long.MAX_VALUE - 1))).isFalse();
        assertThat(fences.admitKeyChange(COLLECTION, RECORD, clock)).isTrue();
        assertThat(fences.release(1)).isFalse();
        assertThat(fences.hasAdmittedKeyChange(COLLECTION)).isTrue();
    }

    @Test
    void aNewFenceLearnsOnlyTheKeyChangesThatStillHoldTheirLocks() {
        try (LockSet writer = locks.begin()) {
            assertThat(writer.tryDocument(COLLECTION, RECORD, Optional.empty())).isTrue();
            assertThat(fences.admitKeyChange(COLLECTION, RECORD, clock)).isTrue();
            assertThat(add(1)).containsExactly(RECORD);
        }
        assertThat(add(2)).isEmpty();
    }

    @Test
    void aRejectedKeyChangeGoesBeforeNewFencesUnlessItWaitsForALongWrite() {
        add(1);
        assertThat(fences.admitKeyChange(COLLECTION, RECORD, clock)).isFalse();
        assertThat(mustYield(0)).isTrue();

        clock.advance(Duration.ofSeconds(2));
        assertThat(fences.admitKeyChange(COLLECTION, RECORD, clock)).isFalse();
        assertThat(mustYield(0)).isFalse();

        assertThat(fences.release(1)).isTrue();
        assertThat(mustYield(0)).isTrue();
        clock.advance(Duration.ofSeconds(1));
        assertThat(mustYield(0)).isFalse();
    }

    @Test
    void whicheverHasWaitedLongerGoesFirst() {
        add(1);
        rejectKeyChanges(4, 200);
        assertThat(mustYield(599)).isTrue();
        assertThat(mustYield(601)).isFalse();

        assertThat(fences.release(1)).isTrue();
        assertThat(fences.admitKeyChange(COLLECTION, RECORD, clock)).isTrue();
        assertThat(mustYield(0)).isFalse();

        add(2);
        rejectKeyChanges(2, 10);
        assertThat(mustYield(0)).isTrue();
        assertThat(mustYield(599)).isFalse();
    }

    @Test
    void aKeyChangeThatHasWaitedLongGoesBeforeLongWritesToo() {
        add(1);
        rejectKeyChanges(25, 500);
        assertThat(mustYield(0)).isFalse();
        add(2);
        assertThat(fences.release(1)).isTrue();
        rejectKeyChanges(6, 500);
        assertThat(mustYield(0)).isTrue();
        rejectKeyChanges(4, 500);
        assertThat(mustYield(0)).isFalse();
    }

    @Test
    void anAdmittedTransactionKeepsTheTurnForItsNextKeyChangesButNotForLong() {
        add(1);
        rejectKeyChanges(1, 0);
        assertThat(fences.release(1)).isTrue();
        try (LockSet transaction = locks.begin()) {
            assertThat(transaction.tryDocument(COLLECTION, RECORD, Optional.empty()))
                    .isTrue();
            assertThat(fences.admitKeyChange(COLLECTION, RECORD, clock)).isTrue();
            clock.advance(Duration.ofMillis(99));
            assertThat(fences.admitKeyChange(COLLECTION, RecordId.of(2), clock)).isTrue();
            assertThat(mustYield(0)).isTrue();
            clock.advance(Duration.ofMillis(1));
            assertThat(mustYield(0)).isFalse();
        }
    }

    @ParameterizedTest
    @CsvSource({"1, 0, 100", "3, 300, 600", "9, 300, 1000", "3, 1000, 100"})
    void aKeyChangeKeepsItsTurnAboutAsLongAsItHasWaited(int rejections, int intervalMillis, int turnMillis) {
        add(1);
        rejectKeyChanges(rejections, intervalMillis);
        assertThat(fences.release(1)).isTrue();
        clock.advance(Duration.ofMillis(turnMillis - 1));
        assertThat(mustYield(0)).isTrue();
        clock.advance(Duration.ofMillis(1));
        assertThat(mustYield(0)).isFalse();
    }

    private void rejectKeyChanges(int count, int intervalMillis) {
        for (int i = 0; i < count; i++) {
            clock.advance(Duration.ofMillis(intervalMillis));
            assertThat(fences.admitKeyChange(COLLECTION, RECORD, clock)).isFalse();
        }
    }

    private boolean mustYield(long waitedMillis) {
        return fences.hasEarlierKeyChange(
                COLLECTION, Duration.ofMillis(waitedMillis).toNanos(), clock);
    }

    private List<RecordId> add(long id) {
        LockSet exclusion = locks.begin();
        exclusion.manyDocuments(COLLECTION, id);
        return fences.add(id, COLLECTION, exclusion, clock);
    }

    @Test
    void frequentFencesGetPromisesUntilAKeyChangeIsWanted() {
        KeyPromises promises = fences.promises();
        Duration half = Duration.ofMillis(FenceRequests.PROMISE_MILLIS / 2);
        assertThat(promises.promise(COLLECTION, clock.nanos())).isFalse();
        assertThat(promises.promise(COLLECTION, clock.nanos())).isTrue();
        clock.advance(half);
        assertThat(fences.admitKeyChange(COLLECTION, RECORD, clock)).isFalse();
        assertThat(promises.promise(COLLECTION, clock.nanos())).isFalse();

        promises.extend(COLLECTION, clock.nanos());
        clock.advance(half);
        assertThat(fences.admitKeyChange(COLLECTION, RECORD, clock)).isFalse();
        clock.advance(half);
        assertThat(fences.admitKeyChange(COLLECTION, RECORD, clock)).isTrue();
        promises.extend(COLLECTION, clock.nanos());
        assertThat(fences.admitKeyChange(COLLECTION, RECORD, clock)).isTrue();
    }

    @Test
    void aNewPrimaryWaitsOutThePromisesOfItsPredecessor() {
        WriteFences later = new WriteFences(new LockTables(new Leadership(new UUID(0, 0), 2)));
        later.promises().noteTime(clock.nanos());
        assertThat(later.admitKeyChange(COLLECTION, RECORD, clock)).isFalse();
        clock.advance(Duration.ofMillis(FenceRequests.PROMISE_MILLIS));
        assertThat(later.admitKeyChange(COLLECTION, RECORD, clock)).isTrue();
    }

    @Test
    void aPromiseAlsoHoldsBackADocumentWhoseKeyChangesOnAnotherShard() {
        KeyPromises promises = fences.promises();
        promises.extend(COLLECTION, clock.nanos());
        assertThat(promises.admitArrival(COLLECTION, clock.nanos())).isFalse();
        clock.advance(Duration.ofMillis(FenceRequests.PROMISE_MILLIS));

        assertThat(promises.admitArrival(COLLECTION, clock.nanos())).isTrue();
        assertThat(promises.lastChangeNanos(COLLECTION)).hasValue(clock.nanos());
        assertThat(fences.hasAdmittedKeyChange(COLLECTION)).isFalse();
    }
}
