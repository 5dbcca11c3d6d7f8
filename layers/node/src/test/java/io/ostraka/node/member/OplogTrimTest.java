package io.ostraka.node.member;

import static io.ostraka.node.member.TestMember.USERS;
import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.task.Task;
import io.ostraka.core.task.Trigger;
import io.ostraka.node.expiry.OplogTruncator;
import io.ostraka.node.view.OplogReader;
import io.ostraka.node.view.Snapshot;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class OplogTrimTest {
    private static final int PADDING = 100_000;

    @TempDir
    Path folder;

    private static long oldest(TestMember test) {
        try (Snapshot snapshot = test.member().snapshot()) {
            return OplogReader.oldest(snapshot);
        }
    }

    private static void write(TestMember test, int from, int to) {
        for (int i = from; i < to; i++) {
            test.insert(USERS, "{_id: " + i + ", pad: '" + "x".repeat(PADDING) + "'}");
        }
    }

    @Test
    void oldRowsGoButNotThoseSomebodyFollows() throws InterruptedException {
        try (TestMember test = new TestMember(folder.resolve("data"))) {
            write(test, 0, 10);
            long followed = test.member().snapshots().time();
            Task task = test.member().taskRunner().newScope().task("truncation");
            AtomicLong retention = new AtomicLong(3_600_000);
            OplogTruncator trim = new OplogTruncator(
                    test.member().writeUnits(),
                    test.member().snapshots(),
                    test.member().settings().clock(),
                    () -> new OplogTruncator.Limits(2_000_000, 500_000, retention.get()),
                    () -> followed);
            task.start(Trigger.NOW, trim);
            long before = oldest(test);
            write(test, 10, 60);
            assertThat(oldest(test)).isEqualTo(before);
            retention.set(0);
            int next = 60;
            while (oldest(test) == before) {
                write(test, next, next + 5);
                next += 5;
            }
            write(test, next, next + 30);
            assertThat(oldest(test)).isGreaterThan(before).isLessThanOrEqualTo(followed);
            task.stop();
        }
    }
}
