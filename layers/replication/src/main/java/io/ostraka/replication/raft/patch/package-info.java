/**
 * Corrections of Ratis that need its non-public names or its lock, which is the monitor of a division. No other package may use
 * either. {@link io.ostraka.replication.raft.patch.RatisInternals} resolves all of those names at startup.
 *
 * <p><b>When updating Ratis,</b> run this module's tests, including the long ones. The {@code *DefectsTest} classes show each
 * defect in plain Ratis: if one fails, remove the correction that it names. Then check these assumptions in Ratis's source,
 * because no compiler sees them:
 *
 * <ul>
 *   <li>The division's monitor guards its role, term, vote, configuration and initial sync. Its election timer expires only while
 *       {@code outstandingOp} is 0.
 *   <li>Each check of the leader's majority calls {@code LogAppender.getFollower} first. {@code PipelinedAppender} refreshes the
 *       follower's last reply and ends its initial sync there.
 *   <li>Ratis ignores {@code timeoutMs} and {@code toLeader} in the header of an append. Our heartbeats use them for the election
 *       timeout and to report an interim leader. It also ignores {@code repliedCallIds}, which {@code EntryOrigin} uses.
 *   <li>{@code SegmentFile} and {@code LogRecovery} know the names and records of log segments. {@code TermFile}, {@code Votes}
 *       and {@code KeptConfiguration} know {@code current/raft-meta} and {@code current/raft-meta.conf}. {@code
 *       IncomingCheckpoint} knows the directory in which Ratis collects chunks, and {@code CheckpointChunks} their fields.
 *   <li>Ratis reads the first election timeout again for each election, and the step-down wait both before and after it requests
 *       the state machine. See {@code RaftConfig}.
 *   <li>Ratis calls the state machine's {@code flush} on its log thread before each sync, and completes an append only after
 *       its truncation and its last entry. {@code LogDirectory} knows the steps of a truncation.
 *   <li>The log reads its final fields for the segment size and the cache size on each use. See {@code LogCacheSize}.
 *   <li>A leader's first entry is a configuration, which Ratis reports before it reports the leader as ready.
 *   <li>A division implements {@code RaftServerAsynchronousProtocol} and {@code RaftClientAsynchronousProtocol}, and uses the
 *       writer of its term only through {@code RaftStorageMetadataFile}.
 *   <li>A follower uses its final field {@code serverExecutor} only to complete an append, after the flush index has advanced.
 *       See {@code AppendCompletion}.
 *   <li>The applying thread reads its final field {@code awaitForSignal} for each wait, and is signaled after each commit. See
 *       {@code IdleWakeups}.
 *   <li>A leader notifies its appenders whenever its commit index advances.
 *   <li>Ratis ignores a membership change of only addresses, but not one of a priority. See {@code RaftMembership} in {@code
 *       replicaset}.
 * </ul>
 */
package io.ostraka.replication.raft.patch;
