package io.ostraka.node.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.task.TaskScope;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(30)
class PrimaryServicesTest {
    @Test
    void aFailedStartEndsItsScopeAndIsRetriedWithANewOne(@TempDir Path directory) throws InterruptedException {
        BlockingQueue<TaskScope> terms = new LinkedBlockingQueue<>();
        AtomicBoolean allowed = new AtomicBoolean();
        AtomicBoolean fails = new AtomicBoolean(true);
        List<String> closed = new CopyOnWriteArrayList<>();
        TaskScope running;
        try (TestMember test = new TestMember(directory)) {
            test.member().primaryServices().addWhen(allowed::get, term -> {
                terms.add(term);
                if (fails.getAndSet(false)) {
                    throw new IllegalStateException("thrown by the test");
                }
                return () -> closed.add("service");
            });
            assertThat(terms).isEmpty();

            allowed.set(true);
            test.member().set().group().tell();

            TaskScope failed = terms.take();
            running = terms.take();
            assertThatThrownBy(failed.operation()::checkAlive).hasMessageContaining("interrupted");
            running.operation().checkAlive();
        }
        assertThatThrownBy(running.operation()::checkAlive).hasMessageContaining("stepped down");
        assertThat(closed).containsExactly("service");
    }

    @Test
    void aPrimaryRunsItsTasksUntilItCloses(@TempDir Path directory) {
        Member member;
        try (TestMember test = new TestMember(directory)) {
            member = test.member();
            member.startMaintenance();
            assertThat(member.taskRunner().describe())
                    .extracting(task -> task.getString("desc").getValue())
                    .contains("ttl-monitor", "oplog-truncation", "session-expiry", "disk-maintenance");
        }
        assertThat(member.taskRunner().describe()).isEmpty();
    }
}
