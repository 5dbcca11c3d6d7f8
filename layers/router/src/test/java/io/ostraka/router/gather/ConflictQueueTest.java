package io.ostraka.router.gather;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.time.Clock;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class ConflictQueueTest {
    @Test
    void aWriteWithoutConflictsLeavesAStalledQueue() {
        ConflictQueue queue = new ConflictQueue();
        ConflictQueue.Key key = new ConflictQueue.Key(new Namespace("db", "jobs"), 0);
        Operation operation = Operation.ofProcess("findAndModify", "db", Deadline.never(Clock.SYSTEM));
        try (var _ = queue.enter(key, operation);
                var _ = queue.enterUnlessStalled(key, operation).orElseThrow();
                var _ = queue.enter(key, operation)) {
            assertThat(queue.enterUnlessStalled(key, operation)).isEmpty();
        }
        assertThat(queue.isContended(key)).isFalse();
    }
}
