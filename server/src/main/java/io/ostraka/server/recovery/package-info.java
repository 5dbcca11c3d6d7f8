/** The command {@code recoverCluster}, which restores the replica sets that have lost their majority; see decision 141. */
package io.ostraka.server.recovery;
