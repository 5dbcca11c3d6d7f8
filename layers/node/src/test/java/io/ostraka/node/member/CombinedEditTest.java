package io.ostraka.node.member;

import static io.ostraka.node.member.TestMember.USERS;
import static io.ostraka.node.member.TestMember.document;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.node.view.Selection;
import io.ostraka.node.write.Edit;
import io.ostraka.node.write.EditOutcome;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.plan.FindQuery;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class CombinedEditTest {
    @Test
    void anUnexpectedFailureOfAWaitingEditAffectsOnlyItsWriter(@TempDir Path directory) {
        try (TestMember test = new TestMember(directory.resolve("data"))) {
            test.insert(USERS, "{_id: 1}");
            FutureTask<EditOutcome> failing = new FutureTask<>(() -> edit(test, _ -> {
                throw new ArithmeticException("overflow");
            }));
            EditOutcome holder = edit(test, _ -> {
                Thread waiter = Thread.startVirtualThread(failing);
                while (waiter.isAlive() && waiter.getState() != Thread.State.TIMED_WAITING) {
                    Thread.onSpinWait();
                }
                return document("{_id: 1, n: 1}");
            });
            assertThat(holder.modified()).isEqualTo(1);
            assertThatThrownBy(failing::get).hasCauseInstanceOf(ArithmeticException.class);
            assertThat(edit(test, _ -> document("{_id: 1}")).before()).contains(document("{_id: 1, n: 1}"));
        }
    }

    private static EditOutcome edit(TestMember test, UnaryOperator<RawDocument> change) {
        Operation operation = test.operation();
        Selection all =
                Selection.of(FindQuery.of(Filter.And.EVERYTHING), test.member().context(operation::checkAlive));
        return test.member().editor().one(USERS, all, Edit.of(change, false), Optional.empty(), operation);
    }
}
