/**
 * Manages the replica set of one member: its configuration, its membership changes and the choice of its primary.
 *
 * <p>A member opens alone ({@code LocalGroup}), waiting to be initiated or added, or in its previous Raft group. {@link
 * io.ostraka.replicaset.Reconfiguration} changes that while it runs, behind one {@link io.ostraka.replicaset.SwitchingGroup}.
 * {@link io.ostraka.replicaset.MembershipTasks} lists the background work.
 *
 * <p>The configuration is a replicated document in {@code admin.system.replset}. It is stored first, and each primary then
 * changes the Raft group to match it, one voter at a time. A member is identified by the ID in its data directory, so its address
 * may change. Members reply only to their own group.
 *
 * <p>Consensus is in {@code replication.raft}, and the commands are in {@code node.command.replication}.
 */
package io.ostraka.replicaset;
