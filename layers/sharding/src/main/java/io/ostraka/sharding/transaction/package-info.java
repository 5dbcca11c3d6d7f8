/** Two-phase commit: the coordinator, and the recovery of prepared participants. */
package io.ostraka.sharding.transaction;
