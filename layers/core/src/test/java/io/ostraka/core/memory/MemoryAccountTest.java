package io.ostraka.core.memory;

import static io.ostraka.core.memory.MemoryUse.DECODED;
import static io.ostraka.core.memory.MemoryUse.DOCUMENTS;
import static io.ostraka.core.memory.MemoryUse.OPERATORS;
import static io.ostraka.core.memory.MemoryUse.RETAINED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class MemoryAccountTest {
    private static final long MB = 1 << 20;

    private final MemoryPool pool = new MemoryPool(100 * MB);

    private MemoryAccount holding(Ceiling ceiling, long megabytes) {
        MemoryAccount account = new MemoryAccount(pool, ceiling);
        account.hold(ceiling == Ceiling.IDLE ? RETAINED : DOCUMENTS, megabytes * MB);
        return account;
    }

    private boolean fits(Ceiling ceiling, long megabytes) {
        try (MemoryAccount account = new MemoryAccount(pool, ceiling)) {
            return account.tryHold(DOCUMENTS, megabytes * MB);
        }
    }

    private static CommandException failure(Runnable growth) {
        CommandException error = catchThrowableOfType(CommandException.class, growth::run);
        assertThat(error.code()).isEqualTo(ErrorCode.EXCEEDED_MEMORY_LIMIT);
        return error;
    }

    @Test
    void anAccountTakesHalfOfWhatIsFree() {
        assertThat(fits(Ceiling.CLIENT, 36)).isFalse();
        var _ = holding(Ceiling.CLIENT, 30);
        assertThat(fits(Ceiling.CLIENT, 21)).isFalse();
        assertThat(fits(Ceiling.CLIENT, 20)).isTrue();
        assertThat(fits(Ceiling.CLUSTER, 25)).isTrue();
        assertThat(fits(Ceiling.CLUSTER_URGENT, 35)).isTrue();
    }

    @Test
    void oneAccountExceedsEachCeilingAndLeavesItToTheOthers() {
        MemoryAccount large = holding(Ceiling.LOGIN, 10);
        assertThat(failure(() -> holding(Ceiling.LOGIN, 1)).isOverload()).isTrue();
        large.close();

        var _ = holding(Ceiling.CLIENT_URGENT, 60);
        assertThat(pool.exceedingBytes()).isEqualTo(60 * MB);
        assertThat(fits(Ceiling.CLIENT_URGENT, 45)).isTrue();
        assertThat(failure(() -> holding(Ceiling.CLIENT_URGENT, 46)).isOverload())
                .isTrue();
        var _ = holding(Ceiling.CLUSTER_URGENT, 60);
    }

    @Test
    void anAccountThatFitsAgainPassesOnTheRightToExceed() {
        MemoryAccount first = holding(Ceiling.CLUSTER_URGENT, 50);
        var _ = holding(Ceiling.CLUSTER_URGENT, 30);
        first.close();
        var _ = holding(Ceiling.CLUSTER_URGENT, 90);
        assertThat(pool.exceedingBytes()).isEqualTo(90 * MB);
    }

    @Test
    void nothingExceedsTheMaximumAndARetryCannotCureThat() {
        assertThat(failure(() -> holding(Ceiling.CLIENT, 161)).isOverload()).isFalse();
        assertThat(failure(() -> holding(Ceiling.IDLE, 51)).isOverload()).isFalse();
        assertThat(failure(() -> new MemoryAccount(pool, Ceiling.CLIENT).add(OPERATORS, 61 * MB))
                        .isOverload())
                .isFalse();
        var _ = holding(Ceiling.CLIENT, 160);
        assertThat(failure(() -> holding(Ceiling.CLUSTER_URGENT, 1)).isOverload())
                .isTrue();
    }

    @Test
    void smallRequestsRunInAFullPool() {
        var _ = holding(Ceiling.CLIENT, 160);
        MemoryAccount small = new MemoryAccount(pool, Ceiling.CLIENT);
        small.holdDocument(MemoryAccount.EXEMPT_BYTES);
        small.holdReply(MemoryAccount.EXEMPT_BYTES);
        small.add(OPERATORS, MemoryAccount.STEP_BYTES);
        assertThat(small.tryAdd(OPERATORS, 1)).isFalse();
    }

    @Test
    void cursorsCountTowardsRequestsButNotTheReverse() {
        var _ = holding(Ceiling.CLIENT, 30);
        var _ = holding(Ceiling.IDLE, 30);
        assertThat(fits(Ceiling.IDLE, 20)).isTrue();
        assertThat(fits(Ceiling.CLIENT, 6)).isFalse();
        assertThat(fits(Ceiling.CLIENT_MESSAGE, 15)).isTrue();
    }

    @Test
    void decodedValuesThatOperatorsHoldCountOnce() {
        MemoryAccount account = new MemoryAccount(pool, Ceiling.CLIENT);
        account.hold(DECODED, 10 * MB);
        account.add(OPERATORS, 8 * MB);
        assertThat(pool.reserved(Ceiling.CLIENT)).isEqualTo(10 * MB);
    }

    @Test
    void randomUseStaysWithinTheMaximumAndLeaksNothing() {
        Random random = new Random(1);
        List<MemoryAccount> open = new ArrayList<>();
        Ceiling[] work = {Ceiling.CLIENT, Ceiling.CLUSTER, Ceiling.CLIENT_URGENT, Ceiling.CLUSTER_URGENT};
        for (int step = 0; step < 20_000; step++) {
            if (open.size() < 12) {
                open.add(new MemoryAccount(pool, work[random.nextInt(work.length)]));
            }
            MemoryAccount account = open.get(random.nextInt(open.size()));
            long bytes = random.nextLong(40 * MB) >> random.nextInt(8);
            try {
                switch (random.nextInt(4)) {
                    case 0 -> account.hold(DOCUMENTS, bytes);
                    case 1 -> account.add(OPERATORS, bytes);
                    case 2 -> account.add(OPERATORS, -bytes);
                    default -> {
                        account.close();
                        open.remove(account);
                    }
                }
            } catch (CommandException refused) {
                assertThat(refused.code()).isEqualTo(ErrorCode.EXCEEDED_MEMORY_LIMIT);
            }
            assertThat(pool.reserved(DOCUMENTS) + pool.reserved(OPERATORS)).isLessThanOrEqualTo(pool.maxBytes());
        }
        open.forEach(MemoryAccount::close);
        assertThat(Ceiling.values()).allMatch(ceiling -> pool.reserved(ceiling) == 0);
        assertThat(MemoryUse.values()).allMatch(use -> pool.reserved(use) == 0);
    }
}
