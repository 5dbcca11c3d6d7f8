package io.ostraka.sharding.state;

import io.ostraka.core.placement.Namespace;
import io.ostraka.sharding.catalog.ReshardPlan;
import java.util.UUID;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/**
 * A donor's record of a resharding, in {@code config.localReshardingOperations.donor}.
 *
 * @param storedPlan the plan as it was first stored, which later changes of this document keep
 * @param attempt the coordinator's latest attempt at the critical section
 * @param startTime T0, the cluster time after which recipients still need the oplog
 */
@NullMarked
public record ReshardDonorDocument(
        UUID id, Namespace namespace, BsonDocument storedPlan, ReshardDonorState state, int attempt, long startTime)
        implements StateDocument {
    /** Returns the document of a resharding that is starting. */
    public static ReshardDonorDocument start(ReshardPlan plan, long startTime) {
        return new ReshardDonorDocument(
                plan.id(), plan.namespace(), plan.toBson(), ReshardDonorState.FOLLOWING, 0, startTime);
    }

    static ReshardDonorDocument parse(BsonDocument stored) {
        return new ReshardDonorDocument(
                stored.getBinary("_id").asUuid(),
                Namespace.parse(stored.getString("ns").getValue()),
                stored.getDocument("plan"),
                StoredState.read(ReshardDonorState.class, stored),
                stored.getInt32("attempt").getValue(),
                stored.getInt64("t0").getValue());
    }

    @Override
    public BsonDocument toBson() {
        return new BsonDocument("_id", new BsonBinary(id))
                .append("ns", new BsonString(namespace.toString()))
                .append("plan", storedPlan)
                .append(StoredState.FIELD, new BsonString(state.name()))
                .append("attempt", new BsonInt32(attempt))
                .append("t0", new BsonInt64(startTime));
    }

    @Override
    public StateCollection<?> storedIn() {
        return StateCollection.RESHARD_DONORS;
    }

    public ReshardPlan plan() {
        return ReshardPlan.of(storedPlan);
    }

    /** Throws InternalError if the transition is invalid. */
    public ReshardDonorDocument withState(ReshardDonorState next, int nextAttempt) {
        return new ReshardDonorDocument(
                id,
                namespace,
                storedPlan,
                StoredState.transition(state, next, state.successors()),
                nextAttempt,
                startTime);
    }

    public ReshardDonorDocument withStartTime(long next) {
        return new ReshardDonorDocument(id, namespace, storedPlan, state, attempt, next);
    }
}
