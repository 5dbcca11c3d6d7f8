package io.ostraka.sharding.ddl;

import io.ostraka.core.placement.Generation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.sharding.catalog.ChunkRow;
import io.ostraka.sharding.catalog.CollectionRow;
import io.ostraka.sharding.catalog.ReshardPlan;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;
import org.bson.BsonDocument;

/** What a coordinator wants done. Doing it twice is the same as doing it once. */
public sealed interface Effect {
    /** The name under which the outcome is reported. */
    String step();

    /** Commands to shards, at the same time; goes on when all have done them. */
    record Call(String step, Map<ShardId, BsonDocument> commands) implements Effect {
        /** The same command to each of several shards. */
        static Call toAll(String step, List<ShardId> shards, BsonDocument command) {
            Map<ShardId, BsonDocument> commands = new HashMap<>();
            shards.forEach(shard -> commands.put(shard, command));
            return new Call(step, commands);
        }
    }

    /** A command to all shards that own some of a collection, as long as it is of this generation. */
    record CallOwners(String step, Namespace namespace, Generation generation, BsonDocument command)
            implements Effect {}

    /** The body of a {@link Procedure}. It runs once. */
    record Run(String step, Supplier<BsonDocument> body) implements Effect {}

    /** The collection is tracked from now on, in a database with this primary, which may have been dropped since. */
    record Track(String step, ShardId primary, CollectionRow row, List<ChunkRow> chunks, BsonDocument details)
            implements Effect {}

    /** The collection is tracked no more. */
    record Forget(String step, Namespace namespace, UUID uuid) implements Effect {}

    /** A collection that is never split is tracked no more, if it is all on this shard, its database's primary. */
    record Untrack(String step, Namespace namespace, UUID uuid, ShardId shard) implements Effect {}

    /** No collection of the database is tracked any more, and none is moving. */
    record ForgetCollections(String step, String database) implements Effect {}

    /**
     * The collection is tracked under another name.
     *
     * @param replaced the one that is tracked under it no more
     */
    record Rename(
            String step, Namespace from, Namespace to, UUID uuid, Optional<UUID> replaced, Optional<ShardId> reservedOn)
            implements Effect {}

    /** The collection has a longer shard key, in another generation. */
    record Refine(String step, Namespace namespace, UUID uuid, ShardKey key, Generation generation) implements Effect {}

    /** Runs the steps of a {@link DropDatabaseSequence}. Idempotent. */
    record DropDatabase(String step, String database) implements Effect {}

    /** Another shard is the database's primary, with all that is not sharded. See {@link DatabaseSteps}. */
    record MovePrimary(String step, String database, ShardId from, ShardId to, boolean onlyFromThere)
            implements Effect {}

    /** The database exists no more. */
    record ForgetDatabase(String step, String database) implements Effect {}

    /** The effects of {@link ReshardCollection}, which {@link ReshardingEffects} performs. */
    sealed interface Resharding extends Effect {}

    /** Marks the collection as being resharded. */
    record BeginResharding(String step, ReshardPlan plan) implements Resharding {}

    /** Adds the current chunks and zone ranges to a reversible plan. */
    record CaptureLayout(String step, ReshardPlan plan) implements Resharding {}

    /** A call before the commit. An abort ends its wait for an unavailable shard. */
    record AbortableCall(String step, ReshardPlan plan, Map<ShardId, BsonDocument> commands) implements Resharding {}

    /** A call that fails with ReshardingCriticalSectionTimeout if a shard is unavailable, because the others are blocked. */
    record TimedCall(String step, long millis, Map<ShardId, BsonDocument> commands) implements Resharding {}

    /** Polls shards, then reads whether a user has requested a commit or an abort. */
    record WatchResharding(String step, ReshardPlan plan, Map<ShardId, BsonDocument> commands) implements Resharding {}

    /** Keeps the recipients of a retained layout running until a user's request, or fails when it expires. */
    record Retain(String step, ReshardPlan plan, Map<ShardId, BsonDocument> commands) implements Resharding {}

    /** Retains the shards' snapshots, ends the critical section, and fails with the documents that differ. */
    record FindDifferences(String step, ReshardPlan plan, List<ShardId> shards, Call unblock) implements Resharding {}

    /** Commits the new placement together with the coordinator's next document, {@code then}. */
    record CommitResharding(
            String step, ReshardPlan plan, List<ShardId> donors, List<ChunkRow> chunks, BsonDocument then)
            implements Resharding {}

    /** Removes the mark of a resharding that has not committed. */
    record EndResharding(String step, ReshardPlan plan, String why) implements Resharding {}

    /** Withdraws the request for a revert that has failed. */
    record CancelRevert(String step, ReshardPlan plan, String why) implements Resharding {}

    /** A call after a reversible commit. While it waits for a shard, the others can already drop the layout of {@code revert}. */
    record CallWhileRetained(String step, ReshardPlan revert, Map<ShardId, BsonDocument> commands)
            implements Resharding {}
}
