package io.ostraka.storage.directory;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.time.Clock;
import io.ostraka.storage.directory.DeletionSpace.Headroom;
import java.util.List;
import org.junit.jupiter.api.Test;

class DeletionSpaceTest {
    private static final int MB = 1 << 20;

    @Test
    void theMarginGrowsWithTheKeySize() {
        DeletionSpace space = new DeletionSpace(() -> 12 * MB);
        space.admit(3_000, 224_000, 224_000, true);
        space.admit(33_000, 1_300_000, 1_300_000, true);
        assertThatThrownBy(() -> space.admit(30, 224_000, 224_000, true)).hasMessageContaining("on the primary");
    }

    @Test
    void pendingWritesCount() {
        DeletionSpace space = new DeletionSpace(() -> 30 * MB);
        space.admit(1400, MB, MB, true);
        assertThatThrownBy(() -> space.admit(1400, MB, 2 * MB, true)).hasMessageContaining("on the primary");
    }

    @Test
    void singleDeletesLeaveRoomForACompaction() {
        new DeletionSpace(() -> 6 * MB).admit(2, 200, 200, true);
        assertThatThrownBy(() -> new DeletionSpace(() -> 4 * MB).admit(2, 200, 200, true))
                .hasMessageContaining("on the primary");
    }

    @Test
    void deletionsCountAgainstASecondaryUntilItReportsAgain() {
        DeletionSpace space = new DeletionSpace(() -> 1L << 40);
        Headroom first = new Headroom("b:27017", 12 * MB, 0);
        space.limitBy(List.of(first), 1);
        space.admit(20_000, MB, MB, false);
        assertThatThrownBy(() -> space.admit(20_000, MB, MB, false)).hasMessageContaining("on b:27017");

        space.limitBy(List.of(new Headroom("b:27017", 11 * MB, space.admittedBytes())), 1);
        space.admit(20_000, MB, MB, false);
    }

    @Test
    void aStalledSecondaryDoesNotLimitDeletionsThatFitOnAnother() {
        DeletionSpace space = new DeletionSpace(() -> 1L << 40);
        space.admit(20_000, 100 * MB, 100 * MB, false);
        List<Headroom> secondaries =
                List.of(new Headroom("b:27017", 400 * MB, 0), new Headroom("c:27017", 300 * MB, 100 * MB));
        space.limitBy(secondaries, 1);
        space.admit(20_000, MB, MB, false);

        space.limitBy(secondaries, 2);
        assertThatThrownBy(() -> space.admit(20_000, MB, MB, false)).hasMessageContaining("on b:27017");
    }

    @Test
    void aBurstOfInsertsCountsAgainstASecondaryUntilItReportsAgain() {
        DiskReserve reserve = new DiskReserve(() -> 1L << 40, 256 * MB, Clock.SYSTEM);
        reserve.deletions().limitBy(List.of(new Headroom("b:27017", 320 * MB, 0)), 1);
        for (int i = 0; i < 6; i++) {
            reserve.admit(8 * MB, 8 * MB);
        }
        assertThatThrownBy(() -> reserve.admit(8 * MB, 8 * MB)).hasMessageContaining("on b:27017");

        reserve.deletions().limitBy(List.of(new Headroom("b:27017", 280 * MB, 48 * MB)), 1);
        reserve.admit(8 * MB, 8 * MB);
    }

    @Test
    void aLargeDeletionIsCheckedAboveTheReserve() {
        DiskReserve reserve = new DiskReserve(() -> 290 * MB, 256 * MB, Clock.SYSTEM);
        reserve.admitDeletion(400, 20 * MB, 20 * MB);
        assertThatThrownBy(() -> reserve.admitDeletion(3_600, 180 * MB, 180 * MB))
                .hasMessageContaining("on the primary");
    }
}
