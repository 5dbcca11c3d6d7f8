package io.ostraka.sharding.catalog;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.placement.Namespace;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/**
 * The layout that a reversible resharding has replaced. In {@code config.collections} it is a pending resharding with the
 * provenance {@code revertReshardCollection}, so everything that a resharding excludes stays excluded.
 */
@NullMarked
public record RetainedLayout(BsonDocument key, long expiresAtMillis) {
    private static final String EXPIRES_AT = "reversibleUntil";
    private static final String KEY = "previousKey";
    private static final String REVERTED_AT = "revertedAt";

    /** A plan is sent with every request, so more chunks than this are merged where they are adjacent on one shard. */
    private static final int MAX_EXACT_CHUNKS = 1_000;

    private static final int MAX_PLAN_BYTES = 12 << 20;

    public static Optional<RetainedLayout> of(CollectionRow collection) {
        return Optional.ofNullable(collection.document().getDocument(Reshardings.FIELDS, null))
                .filter(fields -> fields.containsKey(EXPIRES_AT))
                .map(fields -> new RetainedLayout(
                        fields.getDocument(KEY), fields.getDateTime(EXPIRES_AT).getValue()));
    }

    /** Whether the collection's latest resharding was reverted. */
    public static boolean wasReverted(CollectionRow collection) {
        return collection.document().containsKey(REVERTED_AT) && !Reshardings.isMarked(collection);
    }

    /** Throws ReshardCollectionInProgress if the collection has a retained layout. {@code action} is a verb phrase. */
    public static void reject(CollectionRow collection, String action) {
        of(collection).ifPresent(layout -> {
            throw layout.rejection(collection.namespace(), action);
        });
    }

    CommandException rejection(Namespace namespace, String action) {
        return ErrorCode.RESHARD_COLLECTION_IN_PROGRESS.because(
                "Cannot %s '%s' while its resharding is reversible, until %s. Run finalizeReshardCollection or revertReshardCollection first.",
                action, namespace, Instant.ofEpochMilli(expiresAtMillis));
    }

    /** Throws ZoneStillInUse if a revert would restore ranges of a zone that is about to lose its last shard. */
    public static void checkZoneUnused(CatalogStore store, String zone) {
        for (BsonDocument coordinator : store.find(ClusterCatalog.COORDINATORS, new BsonDocument())) {
            if (!coordinator.getDocument("_id").getString("type").getValue().equals(Reshardings.TYPE)) {
                continue;
            }
            ReshardPlan running = ReshardPlan.of(coordinator.getDocument("plan"));
            ReshardPlan plan =
                    running.reversal().map(ReshardPlan.Reversal::plan).orElse(running);
            if (plan.isRevert()
                    && plan.zones().stream().anyMatch(range -> new BsonString(zone).equals(range.get("tag")))) {
                throw ErrorCode.ZONE_STILL_IN_USE.because(
                        "Cannot remove the last shard of zone '%s', which has ranges in the previous layout of '%s'. Run finalizeReshardCollection first.",
                        zone, plan.namespace());
            }
        }
    }

    public BsonDocument toBson() {
        return new BsonDocument(KEY, key).append(EXPIRES_AT, new BsonDateTime(expiresAtMillis));
    }

    /** Updates the document of a collection whose resharding commits. */
    static void recordCommit(BsonDocument collection, ReshardPlan plan, long wallMillis) {
        collection.remove(REVERTED_AT);
        if (plan.isRevert()) {
            collection.put(REVERTED_AT, new BsonDateTime(wallMillis));
        }
        plan.reversal().ifPresent(reversal -> {
            BsonDocument fields = Reshardings.fieldsOf(reversal.plan());
            fields.putAll(new RetainedLayout(reversal.plan().key().pattern(), wallMillis + reversal.seconds() * 1_000)
                    .toBson());
            collection.put(Reshardings.FIELDS, fields);
        });
    }

    /** Returns a reversible plan with the current chunks and zone ranges as its way back. No migration may be running. */
    static ReshardPlan capture(ClusterCatalog catalog, ReshardPlan plan) {
        List<ChunkRow> chunks = List.copyOf(catalog.require(plan.namespace()).rows());
        List<ReshardPlan.Part> parts = new ArrayList<>();
        for (ChunkRow chunk : chunks) {
            boolean merges = chunks.size() > MAX_EXACT_CHUNKS
                    && !parts.isEmpty()
                    && parts.getLast().shard().equals(chunk.shard());
            BsonDocument min = merges ? parts.removeLast().min() : chunk.min();
            parts.add(new ReshardPlan.Part(min, chunk.max(), chunk.shard()));
        }
        List<BsonDocument> zones = catalog.store()
                .find(
                        "tags",
                        new BsonDocument("ns", new BsonString(plan.namespace().toString())));
        ReshardPlan.Reversal reversal = plan.reversal().orElseThrow();
        ReshardPlan complete = plan.withReversal(
                new ReshardPlan.Reversal(reversal.plan().withLayout(parts, zones), reversal.seconds()));
        if (RawDocument.of(complete.toBson()).size() > MAX_PLAN_BYTES) {
            throw ErrorCode.BSON_OBJECT_TOO_LARGE.because(
                    "The %d chunks of '%s' are too many for a reversible resharding. Defragment the collection first.",
                    chunks.size(), plan.namespace());
        }
        return complete;
    }
}
