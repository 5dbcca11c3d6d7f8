package io.ostraka.sharding.mover;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.node.change.DocumentSum;
import io.ostraka.sharding.catalog.MovePlan;
import io.ostraka.sharding.protocol.MigrationRequests.ReceiveReply;
import io.ostraka.sharding.protocol.MigrationRequests.ReceiveRequest;
import io.ostraka.sharding.protocol.MigrationRequests.ReceivedRequest;
import io.ostraka.wire.replicaset.ReplicaSetClient;
import io.ostraka.wire.replicaset.RetryPolicy;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** A migration donor's connection to its recipient: starts it, restarts it if it falls silent, and waits for its progress. */
@NullMarked
final class RecipientLink {
    /** Aborts a migration whose recipient is reachable but cannot connect to the donor. */
    private static final int MAX_SILENT_RESTARTS = 40;

    private final CopyJobs jobs;
    private final ReplicaSetClient client;
    private final MovePlan plan;
    private final String donorAddress;
    private final Pull pull;
    private final Supplier<ReceiveRequest> startRequest;
    private volatile boolean closed;

    /** {@code pull} holds what the recipient's requests have reported. */
    RecipientLink(
            CopyJobs jobs,
            ReplicaSetClient client,
            MovePlan plan,
            String donorAddress,
            Pull pull,
            Supplier<ReceiveRequest> startRequest) {
        this.jobs = jobs;
        this.client = client;
        this.plan = plan;
        this.donorAddress = donorAddress;
        this.pull = pull;
        this.startRequest = startRequest;
    }

    /** Starts the recipient unless it is running. The reply can wait behind large messages, so there is no deadline. */
    ReceiveReply start() {
        return ReceiveReply.parse(call(
                startRequest.get().toBson(), jobs.operation(ReceiveRequest.NAME).unhurried()));
    }

    /** Waits until the recipient is close enough to the end of the oplog for a critical section. */
    void awaitCaughtUp() {
        int restarts = 0;
        while (!pull.isCaughtUp()) {
            long heard = pull.heardNanos();
            await(pull::isCaughtUp, jobs.limits().silenceMillis());
            if (pull.isCaughtUp() || heard != pull.heardNanos() || start().reachesDonor()) {
                restarts = 0;
            } else if (++restarts > MAX_SILENT_RESTARTS) {
                throw ErrorCode.OPERATION_FAILED.because(
                        "Shard '%s' accepted the migration but is not requesting data. Check that it can reach %s.",
                        plan.to(), donorAddress);
            }
        }
    }

    /** Waits until the recipient has applied the range's last write, and returns what it holds. Throws MaxTimeMSExpired. */
    DocumentSum awaitDrained(long lastWriteTime, Deadline deadline) {
        Operation waiting = Operation.ofProcess("moveRange", "admin", deadline);
        pull.blockAt(lastWriteTime);
        while (pull.drained().isEmpty()) {
            waiting.checkAlive();
            await(() -> pull.drained().isPresent(), Math.max(1, deadline.nanosLeft() / 1_000_000));
        }
        return pull.drained().orElseThrow();
    }

    /** Makes the recipient refresh its placement, and so take ownership of the range. */
    void reportCommit() {
        var _ = call(new ReceivedRequest(plan).toBson(), jobs.operation(ReceivedRequest.NAME));
    }

    /** Throws if the recipient has failed or this link was closed. */
    void checkRunning() {
        await(() -> true, 0);
    }

    /** Sleeps, but throws as soon as {@link #checkRunning} would. */
    void pause(long millis) {
        await(() -> false, millis);
    }

    /** Makes the current and all later waits throw InterruptedAtShutdown. */
    void close() {
        closed = true;
        pull.changed();
    }

    private void await(BooleanSupplier condition, long millis) {
        pull.await(() -> closed || condition.getAsBoolean() || pull.failure().isPresent(), jobs.clock(), millis);
        if (closed) {
            throw ErrorCode.INTERRUPTED_AT_SHUTDOWN.because(
                    "The donor is shutting down; the migration will resume later");
        }
        if (pull.failure().isPresent()) {
            throw pull.failure().get();
        }
    }

    private BsonDocument call(BsonDocument command, Operation operation) {
        return client.run("admin", RawDocument.of(command), Map.of(), RetryPolicy.INTERNAL, operation)
                .toBson();
    }
}
