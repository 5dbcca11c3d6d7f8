package io.ostraka.sharding.shard;

import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.sharding.catalog.ReshardPlan;
import io.ostraka.sharding.state.ReshardDonorState;
import java.util.UUID;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonString;

/** The names and the shared fields of what a shard stores of reshardings. */
public final class ReshardRows {
    /** Those this shard gives documents to: {@code {_id, ns, plan, state, attempt, t0}}. */
    public static final Namespace DONORS = new Namespace("config", "localReshardingOperations.donor");
    /** Those this shard takes documents for: {@code {_id, ns, plan}}. */
    public static final Namespace RECIPIENTS = new Namespace("config", "localReshardingOperations.recipient");

    private ReshardRows() {}

    /** How far the documents of one donor are, kept by the recipient: one document. */
    public static Namespace progress(UUID plan, ShardId donor) {
        return new Namespace("config", prefix(plan) + donor.name());
    }

    private static String prefix(UUID plan) {
        return "localReshardingProgress." + plan + ".";
    }

    /** Whether a collection holds progress of a resharding. */
    public static boolean isProgress(Namespace namespace, UUID plan) {
        return namespace.database().equals("config") && namespace.collection().startsWith(prefix(plan));
    }

    public static ReshardPlan plan(BsonDocument row) {
        return ReshardPlan.of(row.getDocument("plan"));
    }

    public static int attempt(BsonDocument row) {
        return row.getInt32("attempt").getValue();
    }

    /** Returns the first state document of a donor, whose recipients apply the oplog after {@code start}. */
    public static BsonDocument donor(ReshardPlan plan, long start) {
        return recipient(plan)
                .append("state", ReshardDonorState.FOLLOWING.toBson())
                .append("attempt", new BsonInt32(0))
                .append("t0", new BsonInt64(start));
    }

    public static BsonDocument recipient(ReshardPlan plan) {
        return new BsonDocument("_id", new BsonBinary(plan.id()))
                .append("ns", new BsonString(plan.namespace().toString()))
                .append("plan", plan.toBson());
    }
}
