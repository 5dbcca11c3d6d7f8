package io.ostraka.router.write;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.operation.Operation;
import java.util.List;
import java.util.stream.IntStream;

/** What single writes share with batches of them. */
public final class WriteTargets {
    private WriteTargets() {}

    /** Adds the numbers by which a shard recognises a write it has done. */
    public static void addSession(RawBuilder command, Operation operation) {
        ShardBatch.addSession(command, List.of(0), operation);
    }

    /** Adds the session and statement IDs of a retryable batch that is forwarded whole. */
    public static void addSession(RawBuilder command, int statements, Operation operation) {
        ShardBatch.addSession(command, IntStream.range(0, statements).boxed().toList(), operation);
    }
}
