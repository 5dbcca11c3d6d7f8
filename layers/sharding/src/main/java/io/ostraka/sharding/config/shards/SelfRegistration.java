package io.ostraka.sharding.config.shards;

import static io.ostraka.core.error.ErrorCode.ILLEGAL_OPERATION;

import io.ostraka.sharding.catalog.CatalogStore;
import io.ostraka.sharding.catalog.ShardRow;
import java.util.List;
import java.util.Optional;
import org.bson.BsonDocument;
import org.bson.BsonNull;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * Decides whether a replica set may add itself as a shard; see decision 82. The caller holds the lock on the shards.
 *
 * <p>A removed shard keeps its shard identity, and so does one whose registration was interrupted. Only the latter has a
 * pending record.
 */
@NullMarked
record SelfRegistration(CatalogStore store) {
    private static final String PENDING = "shardRegistrations";

    /** Returns whether the candidate must be added, or false if it is a shard already. Throws IllegalOperation to reject it. */
    boolean begin(ShardRow candidate, boolean hasIdentity, List<ShardRow> shards) {
        for (ShardRow shard : shards) {
            if (shard.set().equals(candidate.set()) && hasIdentity) {
                return false;
            }
            if (shard.set().equals(candidate.set()) || shard.id().equals(candidate.id())) {
                throw ILLEGAL_OPERATION.because(
                        "Replica set '%s' cannot register itself: shard '%s' exists, and this replica set does not have its data. See docs/runbooks/rejoin.md.",
                        candidate.set(), shard.id());
            }
        }
        if (store.get(PENDING, key(candidate)).isEmpty()) {
            if (hasIdentity) {
                throw ILLEGAL_OPERATION.because(
                        "Replica set '%s' cannot register itself: it was removed, or belongs to another cluster. To add a removed shard again, run sh.addShard().",
                        candidate.set());
            }
            store.commit(List.of(new CatalogStore.Change.Put(PENDING, new BsonDocument("_id", key(candidate)))));
        }
        return true;
    }

    /** Returns the change to commit together with a new shard, however it was added. */
    Optional<CatalogStore.Change> finish(ShardRow shard) {
        return store.get(PENDING, key(shard)).map(_ -> new CatalogStore.Change.Delete(PENDING, key(shard)));
    }

    private static BsonValue key(ShardRow shard) {
        return shard.document().get("replicaSetId", BsonNull.VALUE);
    }
}
