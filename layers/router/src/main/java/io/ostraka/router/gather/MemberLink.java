package io.ostraka.router.gather;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.wire.replicaset.ReplicaSetClient;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * The way to the member that holds a cursor.
 *
 * @param followsPrimary whether requests go to the current primary, which rejects them if the cursor is on a former one
 */
@NullMarked
public record MemberLink(ReplicaSetClient set, String host, boolean followsPrimary) {
    /** Runs an idempotent command in {@code admin}. */
    public RawDocument run(RawDocument command, Operation operation) {
        return followsPrimary
                ? set.run("admin", command, Map.of(), true, operation)
                : set.runOn(host, "admin", command, operation);
    }
}
