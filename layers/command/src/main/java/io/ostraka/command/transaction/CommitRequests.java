package io.ostraka.command.transaction;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.ShardId;
import java.util.List;
import java.util.Optional;
import org.bson.BsonArray;
import org.bson.BsonString;
import org.bson.BsonTimestamp;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** The commands of two-phase commit. All are idempotent. */
@NullMarked
public final class CommitRequests {
    /** In {@code commitTransaction}: a read-only participant must confirm that no failover invalidated its snapshot. */
    public static final String CONFIRM_SNAPSHOT = "confirmSnapshot";

    private CommitRequests() {}

    /**
     * Router to coordinator: commits a transaction.
     *
     * @param participants the other shards that wrote; empty to recover the outcome, which aborts an open transaction
     */
    public record CoordinateCommitRequest(TransactionId id, List<ShardId> participants) {
        public static final String NAME = "coordinateCommitTransaction";

        public static CoordinateCommitRequest parse(Fields fields) {
            return new CoordinateCommitRequest(
                    TransactionId.parse(fields.requiredOwnDocument()),
                    fields.array("participants").stream()
                            .map(name -> new ShardId(name.asString().getValue()))
                            .toList());
        }

        public RawBuilder toBuilder() {
            return id.addTo(new RawBuilder()
                    .put(NAME, id.toRaw())
                    .put(
                            "participants",
                            new BsonArray(participants.stream()
                                    .map(shard -> new BsonString(shard.name()))
                                    .toList())));
        }
    }

    /** Router to first participant: reports that an internal transaction is still running. */
    public record KeepAliveRequest(TransactionId id) {
        public static final String NAME = "_shardsvrKeepTransactionAlive";

        public static KeepAliveRequest parse(Fields fields) {
            return new KeepAliveRequest(TransactionId.parse(fields.requiredOwnDocument()));
        }

        public RawDocument toRaw() {
            return new RawBuilder().put(NAME, id.toRaw()).build();
        }
    }

    /** Coordinator to participant: requests a vote. */
    public record PrepareRequest(TransactionId id, ShardId coordinator) {
        public static final String NAME = "prepareTransaction";

        public static Optional<ShardId> parseCoordinator(Fields fields) {
            return fields.string("coordinator").map(ShardId::new);
        }

        public static BsonTimestamp parseReply(RawDocument reply) {
            return reply.find("prepareTimestamp").value().asTimestamp();
        }

        public RawDocument toRaw() {
            return id.addTo(new RawBuilder().put(NAME, 1).put("coordinator", coordinator.name()))
                    .build();
        }
    }

    /**
     * Coordinator to participant: delivers the decision.
     *
     * @param commitTime empty for an abort
     */
    public record DecisionRequest(TransactionId id, Optional<BsonTimestamp> commitTime) {
        public static final String NAME = "_shardsvrApplyTransactionDecision";

        public static DecisionRequest parse(Fields fields) {
            return new DecisionRequest(
                    TransactionId.parse(fields.requiredOwnDocument()), fields.timestamp("commitTimestamp"));
        }

        public RawBuilder toBuilder() {
            RawBuilder command = id.addTo(new RawBuilder().put(NAME, id.toRaw()));
            commitTime.ifPresent(time -> command.put("commitTimestamp", time));
            return command;
        }
    }

    /** Prepared participant to coordinator: requests the decision. A reply without a commit time means abort. */
    public record OutcomeRequest(TransactionId id) {
        public static final String NAME = "_shardsvrGetTransactionDecision";

        public static OutcomeRequest parse(Fields fields) {
            return new OutcomeRequest(TransactionId.parse(fields.requiredOwnDocument()));
        }

        public static RawDocument reply(Optional<BsonTimestamp> commitTime) {
            return commitTime
                    .map(time -> new RawBuilder().put("commitTimestamp", time).build())
                    .orElse(RawDocument.EMPTY);
        }

        public static Optional<BsonTimestamp> parseReply(RawDocument reply) {
            return Optional.ofNullable(reply.get("commitTimestamp")).map(BsonValue::asTimestamp);
        }

        public RawDocument toRaw() {
            return id.addTo(new RawBuilder().put(NAME, id.toRaw())).build();
        }
    }
}
