package io.ostraka.storage.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.time.Clock;
import io.ostraka.storage.directory.SecondaryHeadroom.Headroom;
import java.util.List;
import org.junit.jupiter.api.Test;

class DiskAdmissionTest {
    private static final int MB = 1 << 20;

    @Test
    void theMarginGrowsWithTheKeySize() {
        DiskReserve reserve = withFreeBytes(12 * MB);
        reserve.admitDeletion(3_000, 224_000, 224_000);
        reserve.admitDeletion(33_000, 1_300_000, 1_300_000);
        assertThatThrownBy(() -> reserve.admitDeletion(30, 224_000, 224_000)).hasMessageContaining("on the primary");
    }

    @Test
    void pendingWritesCount() {
        DiskReserve reserve = withFreeBytes(30 * MB);
        reserve.admitDeletion(1400, MB, MB);
        assertThatThrownBy(() -> reserve.admitDeletion(1400, MB, 2 * MB)).hasMessageContaining("on the primary");
    }

    @Test
    void singleDeletesLeaveRoomForACompaction() {
        withFreeBytes(6 * MB).admitDeletion(2, 200, 200);
        assertThatThrownBy(() -> withFreeBytes(4 * MB).admitDeletion(2, 200, 200))
                .hasMessageContaining("on the primary");
    }

    @Test
    void deletionsCountAgainstASecondaryUntilItReportsAgain() {
        DiskReserve reserve = withFreeBytes(1L << 40);
        Headroom first = new Headroom("b:27017", 12 * MB, 0);
        reserve.secondaries().limitBy(List.of(first), 1, /* catchingUp= */ false);
        reserve.admitDeletion(20_000, MB, MB);
        assertThatThrownBy(() -> reserve.admitDeletion(20_000, MB, MB)).hasMessageContaining("on b:27017");

        reserve.secondaries()
                .limitBy(
                        List.of(new Headroom(
                                "b:27017", 11 * MB, reserve.secondaries().admittedBytes())),
                        1,
                        /* catchingUp= */ false);
        reserve.admitDeletion(20_000, MB, MB);
    }

    @Test
    void aStalledSecondaryDoesNotLimitDeletionsThatFitOnAnother() {
        DiskReserve reserve = withFreeBytes(1L << 40);
        reserve.admitDeletion(20_000, 100 * MB, 100 * MB);
        List<Headroom> secondaries =
                List.of(new Headroom("b:27017", 400 * MB, 0), new Headroom("c:27017", 300 * MB, 100 * MB));
        reserve.secondaries().limitBy(secondaries, 1, /* catchingUp= */ false);
        reserve.admitDeletion(20_000, MB, MB);

        reserve.secondaries().limitBy(secondaries, 2, /* catchingUp= */ false);
        assertThatThrownBy(() -> reserve.admitDeletion(20_000, MB, MB)).hasMessageContaining("on b:27017");
    }

    @Test
    void aBurstOfInsertsCountsAgainstASecondaryUntilItReportsAgain() {
        DiskReserve reserve = withFreeBytes(1L << 40);
        reserve.secondaries().limitBy(List.of(new Headroom("b:27017", 320 * MB, 0)), 1, /* catchingUp= */ false);
        for (int i = 0; i < 6; i++) {
            reserve.admit(8 * MB, 8 * MB);
        }
        assertThatThrownBy(() -> reserve.admit(8 * MB, 8 * MB)).hasMessageContaining("on b:27017");

        reserve.secondaries().limitBy(List.of(new Headroom("b:27017", 280 * MB, 48 * MB)), 1, /* catchingUp= */ false);
        reserve.admit(8 * MB, 8 * MB);
    }

    @Test
    void aLargeDeletionIsCheckedAboveTheReserve() {
        DiskReserve reserve = withFreeBytes(290 * MB);
        reserve.admitDeletion(400, 20 * MB, 20 * MB);
        assertThatThrownBy(() -> reserve.admitDeletion(3_600, 180 * MB, 180 * MB))
                .hasMessageContaining("on the primary");
    }

    @Test
    void onlyAWriteThatMayNotFitWaitsForALaggingSecondary() {
        SecondaryHeadroom secondaries = new SecondaryHeadroom();
        List<Headroom> reports = List.of(new Headroom("b:27017", 120 * MB, 0));
        secondaries.limitBy(reports, 1, /* catchingUp= */ true);
        assertThat(secondaries.mustAwaitCatchUp(MB, MB)).isFalse();
        assertThat(secondaries.mustAwaitCatchUp(MB, 16 * MB)).isTrue();

        secondaries.limitBy(reports, 1, /* catchingUp= */ false);
        assertThat(secondaries.mustAwaitCatchUp(MB, 16 * MB)).isFalse();
    }

    private static DiskReserve withFreeBytes(long bytes) {
        return new DiskReserve(() -> bytes, 256 * MB, Clock.SYSTEM);
    }
}
