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
            assertThat(heap.reserved(MemoryBudget.Use.MEDIUM_DOCUMENTS)).isPositive();
            assertThatThrownBy(() -> read.reserveDocument(2 << 20)).hasMessage("waiting");
        }
        assertThat(heap.reserved(MemoryBudget.Use.MEDIUM_DOCUMENTS)).isZero();
    }

    @Test
    void aWaiterProceedsAfterARelease() {
        assertThat(first.tryGrowTo(500)).isTrue();
        assertThat(second.growTo(400, Clock.SYSTEM, Long.MAX_VALUE, first::close))
                .isTrue();
        assertThat(budget.reserved(MemoryBudget.Use.DOCUMENTS)).isEqualTo(400);
        assertThat(budget.waiting(MemoryBudget.Use.DOCUMENTS)).isZero();
    }
}
