/**
 * The state documents of migrations, reshardings and range deletions on a shard. Each is a record that alone reads and writes its
 * fields. Field names, their order and the names of state constants are stored on disk and must not change.
 */
package io.ostraka.sharding.state;
