package io.ostraka.storage.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.storage.directory.DeletionSpace.Headroom;
import java.util.Optional;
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
        space.limitBy(Optional.of(first));
        space.admit(20_000, MB, MB, false);
        assertThatThrownBy(() -> space.admit(20_000, MB, MB, false)).hasMessageContaining("on b:27017");

        space.refresh(new Headroom("b:27017", 11 * MB, space.admittedBytes()));
        space.limitBy(Optional.of(first));
        space.admit(20_000, MB, MB, false);

        space.limitBy(Optional.empty());
        space.refresh(first);
        assertThat(space.limitingHost()).isEmpty();
    }
}
