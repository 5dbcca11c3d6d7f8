package io.ostraka.sharding.ddl;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.placement.ShardId;
import io.ostraka.sharding.catalog.ReshardPlan;
import io.ostraka.sharding.protocol.ReshardingReplies.ReceiveReply;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardPollRequest;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps one shard of a retained layout following the collection, with one request at a time. Only one thread may poll. */
@NullMarked
final class RetainedRecipient {
    private static final Logger LOG = LoggerFactory.getLogger(RetainedRecipient.class);

    /**
     * A lack of disk space can last until the layout is finalized. Each restart scans the copy, and interrupts the streams of
     * the other donors before they have reported their positions.
     */
    private static final int POLLS_SKIPPED_WITHOUT_SPACE = 15;

    private final StepRunner steps;
    private final ReshardPlan plan;
    private final ShardId shard;
    private final BsonDocument receive;
    private CompletableFuture<?> running = CompletableFuture.completedFuture(true);
    private boolean pollable;
    private int pollsToSkip;
    private String lastError = "";

    /** {@code receive} is the request that starts or resumes the shard's copy. */
    RetainedRecipient(StepRunner steps, ReshardPlan plan, ShardId shard, BsonDocument receive) {
        this.steps = steps;
        this.plan = plan;
        this.shard = shard;
        this.receive = receive;
    }

    /** Sends the next request if it is due, and does not wait for the reply. */
    void poll() {
        if (!running.isDone()) {
            return;
        }
        if (pollsToSkip > 0) {
            pollsToSkip--;
            return;
        }
        BsonDocument request = pollable ? new ReshardPollRequest(plan.id()).toBson() : receive;
        running = steps.callOnce(shard, request).whenComplete((reply, error) -> {
            pollable = error == null && ReceiveReply.parse(reply).pollable();
            if (error == null) {
                lastError = "";
            } else {
                failed(Objects.requireNonNullElse(error.getCause(), error));
            }
        });
    }

    private void failed(Throwable error) {
        if (error instanceof CommandException why && why.code() == ErrorCode.OUT_OF_DISK_SPACE) {
            pollsToSkip = POLLS_SKIPPED_WITHOUT_SPACE;
        }
        String reason = String.valueOf(error.getMessage());
        if (!reason.equals(lastError)) {
            lastError = reason;
            LogEvent.log(
                    LOG.atWarn(),
                    20_000_960,
                    "Shard {shard} is not updating the previous layout of {namespace}: {reason}",
                    shard,
                    plan.namespace(),
                    reason);
        }
    }
}
