package io.ostraka.router.write;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.operation.Operation;
import java.util.List;

/** What single writes share with batches of them. */
public final class WriteTargets {
    private WriteTargets() {}

    /** Adds the numbers by which a shard recognises a write it has done. */
    public static void addSession(RawBuilder command, Operation operation) {
        ShardBatch.addSession(command, List.of(0), operation);
    }
}
