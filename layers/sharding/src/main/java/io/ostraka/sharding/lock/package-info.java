/**
 * The config server primary's locks on shards, databases and collections. {@link io.ostraka.sharding.lock.LockRequest} lists what
 * each operation takes, and {@link io.ostraka.sharding.lock.LockTable} grants it.
 *
 * <p>Locks are not stored. A new primary takes them again for the stored migrations, global index builds and coordinators, before it
 * accepts a command.
 */
package io.ostraka.sharding.lock;
