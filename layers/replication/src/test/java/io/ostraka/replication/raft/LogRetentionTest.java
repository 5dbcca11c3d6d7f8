package io.ostraka.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.time.Clock;
import io.ostraka.core.time.ManualClock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.function.IntUnaryOperator;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LogRetentionTest {
    private static final int CHECKPOINT = 2_999;

    private final Clock clock = new ManualClock();
    private LogRetention retention;

    /** Creates three segments, of which an unreachable follower holds only the last. */
    @BeforeEach
    void createLog(@TempDir Path group) throws IOException {
        Path log = Files.createDirectory(group.resolve("current"));
        for (int first = 0; first < CHECKPOINT; first += 1_000) {
            Files.write(log.resolve("log_" + first + "-" + (first + 999)), new byte[100]);
        }
        retention = new LogRetention(group, new RaftLimits(1, 1, 0, 50, 4 << 20), clock);
    }

    private void replyFor(int seconds, IntUnaryOperator indexAtSecond) {
        for (int second = 1; second <= seconds; second++) {
            clock.pause(TimeUnit.SECONDS.toNanos(1));
            retention.replicating("follower", indexAtSecond.applyAsInt(second));
        }
    }

    @Test
    void aStalledFollowerHoldsTheLogOnlyUntilTheDiskIsLow() throws IOException {
        replyFor(100, _ -> 10);
        assertThat(retention.truncationIndex(CHECKPOINT)).isEqualTo(9);
        retention.setDiskLow(true);
        assertThat(retention.truncationIndex(CHECKPOINT)).isEqualTo(1_999);
    }

    @Test
    void aSlowOrBrieflyPausedFollowerHoldsTheLogOnALowDisk() throws IOException {
        retention.setDiskLow(true);
        replyFor(100, second -> second);
        replyFor(60, _ -> 100);
        assertThat(retention.truncationIndex(CHECKPOINT)).isEqualTo(99);
    }
}
