package io.ostraka.core.memory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.time.Clock;
import org.junit.jupiter.api.Test;

class MemoryBudgetTest {
    private final MemoryBudget budget = new MemoryBudget(1_000);
    private final MemoryBudget.Reservation first = budget.open(MemoryBudget.Use.DOCUMENTS);
    private final MemoryBudget.Reservation second = budget.open(MemoryBudget.Use.DOCUMENTS);

    @Test
    void sharesAndCapacityBothLimit() {
        assertThat(first.tryGrowTo(500)).isTrue();
        assertThat(second.tryGrowTo(1)).isFalse();
        assertThat(budget.open(MemoryBudget.Use.OPERATORS).tryGrowTo(501)).isFalse();
        assertThat(budget.open(MemoryBudget.Use.OPERATORS).tryGrowTo(500)).isTrue();
    }

    @Test
    void onlyTheOldestHolderExceedsTheLimit() {
        assertThat(first.tryGrowTo(1) && second.tryGrowTo(1)).isTrue();
        assertThat(second.growTo(2_000, Clock.SYSTEM, 0, () -> {})).isFalse();
        assertThat(first.growTo(2_000, Clock.SYSTEM, 0, () -> {})).isTrue();
    }

    @Test
    void mediumDocumentsDoNotWaitForReadersOfLargeOnes() {
        MemoryBudget heap = new MemoryBudget(128 << 20);
        try (RequestMemory scan = new RequestMemory(heap, Clock.SYSTEM);
                RequestMemory read = new RequestMemory(heap, Clock.SYSTEM)) {
            scan.reserveDocument(16 << 20);
            read.interruptWith(() -> {
                throw new IllegalStateException("waiting");
            });
            read.reserveDocument(100_000);
            assertThat(heap.reserved(MemoryBudget.Use.OVERFLOW)).isPositive();
            assertThatThrownBy(() -> read.reserveDocument(2 << 20)).hasMessage("waiting");
        }
        assertThat(heap.reserved(MemoryBudget.Use.OVERFLOW)).isZero();
    }

    @Test
    void aWaiterProceedsAfterARelease() {
        assertThat(first.tryGrowTo(500)).isTrue();
        assertThat(second.growTo(400, Clock.SYSTEM, Long.MAX_VALUE, first::close))
                .isTrue();
        assertThat(budget.reserved(MemoryBudget.Use.DOCUMENTS)).isEqualTo(400);
        assertThat(budget.waiting(MemoryBudget.Use.DOCUMENTS)).isZero();
    }

    @Test
    void anyNumberOfLargerRequestsLeavesRoomForASmallerOne() {
        for (int i = 0; i < 100; i++) {
            var _ = budget.open(MemoryBudget.Use.PARSED).growTo(20, Clock.SYSTEM, 0, () -> {});
        }
        assertThat(budget.reserved(MemoryBudget.Use.PARSED)).isEqualTo(600);
        assertThat(budget.reserved(MemoryBudget.Use.OVERFLOW)).isEqualTo(40);
        assertThat(budget.open(MemoryBudget.Use.PARSED).growTo(10, Clock.SYSTEM, 0, () -> {}))
                .isTrue();
    }

    @Test
    void aReservationThatOutgrowsTheOverflowMovesToItsShare() {
        assertThat(first.tryGrowTo(500)).isTrue();
        assertThat(second.growTo(10, Clock.SYSTEM, 0, () -> {})).isTrue();
        assertThat(second.growTo(400, Clock.SYSTEM, Long.MAX_VALUE, first::close))
                .isTrue();
        assertThat(budget.reserved(MemoryBudget.Use.OVERFLOW)).isZero();
        assertThat(budget.reserved(MemoryBudget.Use.DOCUMENTS)).isEqualTo(400);
        assertThat(budget.open(MemoryBudget.Use.OPERATORS).tryGrowTo(600)).isTrue();
    }

    @Test
    void lockHoldersReadWhileTheirWaitersFillTheShare() {
        MemoryBudget heap = new MemoryBudget(64 << 20);
        try (RequestMemory waiter = new RequestMemory(heap, Clock.SYSTEM);
                RequestMemory collectionHolder = new RequestMemory(heap, Clock.SYSTEM);
                RequestMemory documentHolder = new RequestMemory(heap, Clock.SYSTEM)) {
            waiter.reserveDocument(8 << 20);
            Runnable unlock = collectionHolder.markCollectionLockHolder();
            collectionHolder.reserveDocument(8 << 20);
            var _ = documentHolder.markLockHolder();
            documentHolder.reserveDocument(8 << 20);
            assertThat(heap.reserved(MemoryBudget.Use.STALLED_WRITERS)).isPositive();
            unlock.run();
            var _ = collectionHolder.markCollectionLockHolder();
            assertThat(heap.reserved(MemoryBudget.Use.STALLED_WRITERS)).isZero();
        }
        assertThat(heap.reserved(MemoryBudget.Use.LOCK_HOLDERS)).isZero();
    }

    @Test
    void aDiscardedDocumentReleasesOnlyItsOwnMemory() {
        MemoryBudget heap = new MemoryBudget(256 << 20);
        try (RequestMemory scan = new RequestMemory(heap, Clock.SYSTEM)) {
            long reserved = scan.call(() -> {
                scan.reserveDocument(1 << 20);
                scan.reserveDocument(16 << 20);
                RequestMemory.discardDocument(16 << 20);
                RequestMemory.discardDocument(1 << 20);
                return heap.reserved(MemoryBudget.Use.DOCUMENTS);
            });
            assertThat(reserved).isEqualTo(RequestMemory.COPIES << 20);
        }
    }

    @Test
    void usesThatCannotWaitOverdrawAFullBudgetByATenth() {
        MemoryBudget full = new MemoryBudget(400 << 20);
        assertThat(full.open(MemoryBudget.Use.DOCUMENTS).tryGrowTo(200 << 20)).isTrue();
        assertThat(full.open(MemoryBudget.Use.REPLIES).tryGrowTo(200 << 20)).isTrue();
        assertThat(full.open(MemoryBudget.Use.CLIENT_REQUESTS).tryGrowTo(1)).isFalse();

        var first = full.open(MemoryBudget.Use.OPERATORS);
        var second = full.open(MemoryBudget.Use.RETAINED);
        assertThat(first.tryGrowTo(11 << 20)).isFalse();
        assertThat(first.tryGrowTo(10 << 20)).isTrue();
        assertThat(second.tryGrowTo(10 << 20)).isFalse();
        assertThat(second.tryGrowTo(7 << 20)).isTrue();
        first.close();
        assertThat(second.tryGrowTo(10 << 20)).isTrue();
    }
}
