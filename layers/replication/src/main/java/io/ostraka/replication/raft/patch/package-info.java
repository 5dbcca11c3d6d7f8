/**
 * Corrections of Ratis that need its non-public names or its lock, which is the monitor of a division. {@link
 * io.ostraka.replication.raft.patch.RatisInternals} resolves all of those names at startup.
 */
package io.ostraka.replication.raft.patch;
