package io.ostraka.core.memory;

import static org.assertj.core.api.Assertions.assertThat;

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
    void aWaiterProceedsAfterARelease() {
        assertThat(first.tryGrowTo(500)).isTrue();
        assertThat(second.growTo(400, Clock.SYSTEM, Long.MAX_VALUE, first::close))
                .isTrue();
        assertThat(budget.reserved(MemoryBudget.Use.DOCUMENTS)).isEqualTo(400);
        assertThat(budget.waiting(MemoryBudget.Use.DOCUMENTS)).isZero();
    }
}
