/**
 * A group of several members, on Apache Ratis.
 *
 * <p>{@link io.ostraka.replication.raft.RaftGroup#propose} queues a proposal. One thread packs the queue into a {@link
 * io.ostraka.replication.raft.RaftEntry}, or a large proposal into several, and submits it to the local Ratis server. {@link
 * io.ostraka.replication.raft.PipelinedAppender} replicates it over a dedicated channel to each follower, while heartbeats and
 * votes use {@link io.ostraka.replication.raft.MemberRpc}. Once a majority has it on disk, {@link
 * io.ostraka.replication.raft.EntryApplier} applies it on every member, and the proposer learns its outcome.
 *
 * <p><b>Invariants.</b> A leader becomes primary only after its own first entry is applied, and never while it is frozen or has
 * priority 0. An entry that was evaluated in one term and appended in another changes nothing. A proposal's outcome stays open
 * until it or an entry of a later term is applied, whatever Ratis replies. Entries are skipped only at or below the position
 * that is stored with the state, for the same incarnation.
 *
 * <p><b>Elsewhere.</b> Ratis's internals: {@link io.ostraka.replication.raft.patch}. The choice of the primary: {@code
 * replicaset}. The meaning of a proposal: {@code node.apply}. Addresses and sockets: {@code wire}.
 */
package io.ostraka.replication.raft;
