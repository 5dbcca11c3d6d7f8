package io.ostraka.core.memory;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class SharedJvmTest {
    private final List<Object> members = new ArrayList<>();

    private void open(int count) {
        for (int i = 0; i < count; i++) {
            members.add(new Object());
            SharedJvm.addMember(members.getLast());
        }
    }

    @AfterEach
    void closeAll() {
        members.forEach(SharedJvm::remove);
    }

    @Test
    void sharesFollowTheOpenMembers() {
        open(19);
        assertThat(HeapShare.PLAN_CACHE.perMember()).isEqualTo(HeapShare.PLAN_CACHE.bytes() / 19);
        assertThat(19 * HeapShare.scaled(512 << 20)).isLessThanOrEqualTo(Math.max(512 << 20, HeapShare.HEAP_BYTES));
        assertThat(SharedJvm.logShare(19L << 30)).isEqualTo(1L << 30);
        assertThat(SharedJvm.logShare(1L << 30)).isEqualTo(128 << 20);
        assertThat(SharedJvm.logShare(1 << 20)).isEqualTo(1 << 20);

        closeAll();
        assertThat(HeapShare.PLAN_CACHE.perMember()).isEqualTo(HeapShare.PLAN_CACHE.bytes());
        assertThat(HeapShare.scaled(1_000)).isEqualTo(1_000);
    }

    @Test
    void aServerUsesWhatOthersLeaveAndAlwaysAnEqualShare() {
        open(4);
        SharedCounter counter = new SharedCounter();
        SharedCounter.Part busy = counter.newPart();
        SharedCounter.Part quiet = counter.newPart();
        assertThat(busy.allows(busy.add(100), 100)).isTrue();

        assertThat(quiet.allows(quiet.add(25), 100)).isTrue();
        assertThat(quiet.allows(26, 100)).isFalse();
        assertThat(busy.allowance(100)).isEqualTo(75);
    }

    @Test
    void aRoutersRequestsLeaveMemoryToTheMembersBesideIt() {
        long megabyte = 1 << 20;
        MemoryPool pool = new MemoryPool(100 * megabyte, () -> true);
        try (MemoryAccount router = new MemoryAccount(pool, Ceiling.CLIENT);
                MemoryAccount urgent = new MemoryAccount(pool, Ceiling.CLIENT_URGENT);
                MemoryAccount member = new MemoryAccount(pool, Ceiling.CLUSTER)) {
            router.hold(MemoryUse.DOCUMENTS, 130 * megabyte);
            assertThat(urgent.tryHoldExceeding(MemoryUse.DOCUMENTS, megabyte)).isFalse();
            assertThat(member.tryHoldExceeding(MemoryUse.DOCUMENTS, 30 * megabyte))
                    .isTrue();
        }
    }
}
