package io.ostraka.sharding.state;

import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.sharding.catalog.ReshardPlan;
import java.util.UUID;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** A recipient's record of a resharding, in {@code config.localReshardingOperations.recipient}. */
@NullMarked
public record ReshardRecipientDocument(ReshardPlan plan) implements StateDocument {
    static ReshardRecipientDocument parse(BsonDocument stored) {
        return new ReshardRecipientDocument(ReshardPlan.of(stored.getDocument("plan")));
    }

    @Override
    public BsonDocument toBson() {
        return new BsonDocument("_id", new BsonBinary(plan.id()))
                .append("ns", new BsonString(plan.namespace().toString()))
                .append("plan", plan.toBson());
    }

    @Override
    public UUID id() {
        return plan.id();
    }

    @Override
    public StateCollection<?> storedIn() {
        return StateCollection.RESHARD_RECIPIENTS;
    }

    /** Returns the collection whose only document is the {@link CopyPosition} of the stream from one donor. */
    public static Namespace progressCollection(UUID resharding, ShardId donor) {
        return new Namespace("config", progressPrefix(resharding) + "." + donor.name());
    }

    /** Returns the collection whose only document is the {@link CloneBoundary}. */
    public static Namespace boundaryCollection(UUID resharding) {
        return new Namespace("config", progressPrefix(resharding));
    }

    public static boolean isProgressCollection(Namespace namespace, UUID resharding) {
        return namespace.database().equals("config") && namespace.collection().startsWith(progressPrefix(resharding));
    }

    private static String progressPrefix(UUID resharding) {
        return "localReshardingProgress." + resharding;
    }
}
