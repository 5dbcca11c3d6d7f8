/**
 * Another shard key for a whole collection, while it is read and written.
 *
 * <p><b>Way through.</b> {@code sharding.ddl.ReshardCollection} on the config servers asks for each step. Owners are
 * donors: {@link io.ostraka.sharding.reshard.ReshardDonor} fixes T0 and blocks writers, {@link
 * io.ostraka.sharding.reshard.ReshardFeed} serves pages and rows. Who gets chunks is a recipient: {@link
 * io.ostraka.sharding.reshard.ReshardRecipient} makes a hidden collection, and one {@link
 * io.ostraka.sharding.reshard.ReshardStream} a donor fills it. {@code sharding.shard.ReshardSwap} puts it in the
 * collection's place when the shard learns that the config servers have committed. A shard is usually both, and takes from
 * itself as from others.
 *
 * <p><b>What is stored.</b> {@code config.localReshardingOperations.donor}: the plan, its state, the attempt, and T0. {@code
 * config.localReshardingOperations.recipient}: the plan. {@code config.localReshardingProgress.<plan>.<donor>}: how
 * far a stream is, stored in the entry that applied what came. {@code <db>.system.resharding.<uuid>}: the copy.
 *
 * <p><b>States of the donor.</b> {@code FOLLOWING}: pages and rows are pulled. {@code BLOCKED}: writers wait; longer than the
 * bound and it goes back by itself. {@code COMMITTING}: readers wait too, and only the config servers let anybody go.
 *
 * <p>The recipient has no states: it pulls until it is told to forget. That the config servers have committed says that
 * everything was here.
 *
 * <p><b>What happens on failover.</b> A donor's next leader lets writers go that were blocked, and serves on. A recipient's
 * streams go on after what they stored, when the config servers ask again.
 *
 * <p><b>What happens on abort.</b> Writers go on, and the copy is dropped: nobody ever saw it.
 */
package io.ostraka.sharding.reshard;
