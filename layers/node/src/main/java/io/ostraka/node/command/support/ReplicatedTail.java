package io.ostraka.node.command.support;

import io.ostraka.command.cursor.BatchReply;
import io.ostraka.command.cursor.OpenCursor;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.replicaset.MemberState;
import io.ostraka.replicaset.ReplicaSet;
import org.jspecify.annotations.NullMarked;

/** Fails a change stream or tailable cursor that waits on a removed member, where no write will arrive. */
@NullMarked
record ReplicatedTail(OpenCursor inner, ReplicaSet set) implements OpenCursor {
    @Override
    public boolean fill(BatchReply batch, Operation operation) {
        boolean exhausted = inner.fill(batch, operation);
        if (!exhausted && batch.count() == 0) {
            checkReplicating(set);
        }
        return exhausted;
    }

    static void checkReplicating(ReplicaSet set) {
        MemberState state = set.state();
        if (!set.standalone().isMaintenance()
                && (state == MemberState.REMOVED || (state == MemberState.RECOVERING && set.hasEnded()))) {
            throw ErrorCode.NOT_PRIMARY_OR_SECONDARY.because(
                    "This member no longer replicates from replica set %s. Reopen the cursor on another member.",
                    set.name());
        }
    }

    @Override
    public long bufferedBytes() {
        return inner.bufferedBytes();
    }

    @Override
    public void close() {
        inner.close();
    }
}
