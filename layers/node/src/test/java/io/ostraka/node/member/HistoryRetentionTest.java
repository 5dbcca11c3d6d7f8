package io.ostraka.node.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.placement.Namespace;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.OffsetClock;
import io.ostraka.node.apply.PastState;
import io.ostraka.node.disk.HistoryBudget;
import io.ostraka.node.view.Snapshot;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@NullMarked
class HistoryRetentionTest {
    private static final long MB = 1 << 20;
    private static final long GB = 1 << 30;

    private final Random random = new Random(1);
    private final AtomicLong aheadMillis = new AtomicLong();
    private final Clock clock = new OffsetClock(aheadMillis::get);

    @Test
    void theDefaultIsAnHourInShortBuckets(@TempDir Path directory) {
        try (TestMember test = new TestMember(directory, clock)) {
            long first = write(test);
            for (int minute = 0; minute < 59; minute++) {
                advance(test, 1);
            }
            assertThat(canRead(test, first)).isTrue();
            try (Snapshot snapshot = test.member().snapshot()) {
                assertThat(PastState.bucketStarts(snapshot.store())).hasSizeGreaterThanOrEqualTo(60);
            }
            advance(test, 2);
            assertThat(canRead(test, first)).isFalse();
        }
    }

    @Test
    void theOldestDropsGiveWayButNotWithinFiveMinutes(@TempDir Path directory) {
        try (TestMember test = new TestMember(directory, clock)) {
            test.member().history().setDiskBytes(15 * MB);
            long first = dropOneMegabyte(test);
            advance(test, 10);
            assertThat(canRead(test, first)).isTrue();

            long second = dropOneMegabyte(test);
            advance(test, 10);
            assertThat(canRead(test, first)).isFalse();
            assertThat(canRead(test, second)).isTrue();

            test.member().history().setDiskBytes(MB);
            long third = dropOneMegabyte(test);
            advance(test, 4);
            assertThat(canRead(test, third)).isTrue();
            advance(test, 2);
            assertThat(canRead(test, third)).isFalse();
        }
    }

    @Test
    void undoRecordsCountTowardTheShareOfTheDisk(@TempDir Path directory) {
        try (TestMember test = new TestMember(directory, clock)) {
            test.member().history().setDiskBytes(5 * MB);
            Namespace namespace = new Namespace("test", "large");
            var _ = test.insert(namespace, oneMegabyte());
            long before = write(test);
            var _ = test.member()
                    .transact(
                            List.of(namespace),
                            List.of(),
                            test.operation(),
                            write -> write.delete(namespace, new BsonInt32(1)));
            test.member().engine().flush();
            advance(test, 6);
            assertThat(canRead(test, before)).isFalse();
        }
    }

    @Test
    void aConfiguredWindowSurvivesARestartAndIgnoresTheShareOfTheDisk(@TempDir Path directory) {
        try (TestMember test = new TestMember(directory, clock)) {
            var _ = test.member()
                    .rules()
                    .change(
                            rules -> rules.with(BsonDocument.parse("{snapshotHistory: {windowSeconds: 7200}}")),
                            test.operation());
            test.reopen();
            test.member().history().setDiskBytes(MB);
            long time = dropOneMegabyte(test);
            advance(test, 119);
            assertThat(canRead(test, time)).isTrue();
            advance(test, 3);
            assertThat(canRead(test, time)).isFalse();
        }
    }

    @Test
    void theHistoryLeavesRoomForMigrationsAndWrites() {
        assertThat(HistoryBudget.allowance(100 * GB, 50 * GB)).isBetween(8 * GB, 10 * GB);
        assertThat(HistoryBudget.allowance(100 * GB, 3 * GB)).isEqualTo(2 * GB);
        assertThat(HistoryBudget.allowance(100 * GB, GB / 2)).isZero();
    }

    private long dropOneMegabyte(TestMember test) {
        Namespace namespace = new Namespace("test", "dropped");
        var _ = test.insert(namespace, oneMegabyte());
        test.member().engine().flush();
        long before = write(test);
        var _ = test.member().collections().drop(namespace, test.operation());
        return before;
    }

    private String oneMegabyte() {
        byte[] bytes = new byte[(int) MB];
        random.nextBytes(bytes);
        return "{_id: 1, data: BinData(0, '" + Base64.getEncoder().encodeToString(bytes) + "')}";
    }

    /** Returns a time that a later write has made part of the past. */
    private static long write(TestMember test) {
        test.member().noop(test.operation());
        long time = test.member().snapshots().time();
        test.member().noop(test.operation());
        return time;
    }

    private void advance(TestMember test, int minutes) {
        aheadMillis.addAndGet(Duration.ofMinutes(minutes).toMillis());
        test.member().noop(test.operation());
        var _ = test.member().maintenance().run(test.operation());
    }

    private static boolean canRead(TestMember test, long time) {
        try (Snapshot snapshot = test.member().snapshot()) {
            return Long.compareUnsigned(snapshot.historyStart(), time) <= 0;
        }
    }
}
