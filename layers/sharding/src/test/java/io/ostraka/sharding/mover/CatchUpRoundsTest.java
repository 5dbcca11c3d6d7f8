package io.ostraka.sharding.mover;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class CatchUpRoundsTest {
    private static final int MANY_CHANGES = 1_000;

    private final CatchUpRounds rounds = new CatchUpRounds();
    private long now = 1;

    @Test
    void aLargeBacklogOfSmallDocumentsDoesNotBlockWriters() {
        assertThat(blocksAfterRounds(600, 300, 900, 1_000, 100)).isFalse();
    }

    @Test
    void aSmallGrowingBacklogGetsSevenCriticalSections() {
        assertThat(blocksAfterRounds(2, 3, 1)).isTrue();
        for (int section = 0; section < 7; section++) {
            assertThat(rounds.beginSection()).isEqualTo(1 << section);
            assertThat(rounds.sectionTimedOut()).isTrue();
        }
        assertThat(blocksAfterRounds(2, 3)).isFalse();
    }

    @Test
    void largeDocumentsOnAFastLinkKeepCriticalSectionsShort() {
        for (int section = 0; section < 20; section++) {
            assertThat(rounds.beginSection()).isEqualTo(1);
            for (int batch = 0; batch < 10; batch++) {
                assertThat(rounds.afterBatch(0, true, 15, now, now)).isTrue();
            }
            assertThat(rounds.sectionTimedOut()).isTrue();
        }
    }

    private boolean blocksAfterRounds(int... seconds) {
        boolean blocks = rounds.afterBatch(0, true, MANY_CHANGES, now, now);
        for (int length : seconds) {
            long reached = now;
            now += TimeUnit.SECONDS.toNanos(length);
            blocks = rounds.afterBatch(reached, true, MANY_CHANGES, now, now);
        }
        return blocks;
    }
}
