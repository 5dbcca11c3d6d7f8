/** The progress and the lease of a sync, stored in the target's {@code admin} database. */
package io.ostraka.sync.state;
