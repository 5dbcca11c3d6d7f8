/**
 * Whether the cluster's catalog is whole, and whether shards have what it says.
 *
 * <p><b>Way through.</b> {@link io.ostraka.sharding.consistency.MetadataCheck} compares the rows of {@code config} as they are
 * stored with what each shard says it has ({@link io.ostraka.sharding.consistency.LocalCollection}). Each difference is an
 * {@link io.ostraka.sharding.consistency.Inconsistency}.
 *
 * <p><b>Always.</b> Pure: who asks sees to it that nothing changes meanwhile. Rows that no release would have written are
 * reported, not thrown at.
 */
package io.ostraka.sharding.consistency;
