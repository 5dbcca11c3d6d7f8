/**
 * A shard's part in a resharding; docs/internals/migrations.md lists the steps.
 *
 * <p>{@code config.localReshardingOperations.donor} holds the plan, the state, the attempt and T0, and {@code .recipient} the
 * plan. {@code config.localReshardingProgress.<plan>.<donor>} holds a stream's position, stored with the batch that reached it.
 *
 * <p>After a failover, a donor unblocks writes unless it is {@code COMMITTING}. A recipient resumes from its stored positions
 * when the coordinator next polls it. An abort unblocks writes and drops the copy.
 */
package io.ostraka.sharding.reshard;
