/**
 * Makes a member a shard: checks the versions of requests, and runs the config servers' commands.
 *
 * <p>{@link io.ostraka.sharding.shard.ShardGuard} compares a request's version with the ownership in the catalog. If the request
 * is newer, {@link io.ostraka.sharding.shard.PlacementRefresher} fetches the placement, and {@code sharding.placement} applies it.
 * A refresh that fails is an error, never a guess. {@link io.ostraka.sharding.shard.Splitter} splits chunks that outgrow the chunk
 * size, {@link io.ostraka.sharding.shard.RangeDeleter} deletes orphans, and {@link io.ostraka.sharding.shard.WriteBlockCleaner}
 * releases the blocks of DDL operations that have finished.
 *
 * <p>A database that was dropped or has another primary shard first leaves the {@link io.ostraka.sharding.shard.DatabaseCache}.
 * The shard then waits for running collection creations, and rejects later ones.
 *
 * <p>The document {@code shardIdentity} in {@code admin.system.version} names the shard and its cluster.
 */
package io.ostraka.sharding.shard;
