/**
 * Reads the records of a collection, whatever their order on disk.
 *
 * <p>{@link io.ostraka.node.layout.StoredCollection} is one collection in one snapshot: it gets, scans and samples records.
 * {@link io.ostraka.node.layout.ShardKeyIndex} scans and estimates ranges of a shard key. Both leave the differences between
 * insertion order, key order and series order to a {@link io.ostraka.node.layout.Layout}.
 * {@code IndexEntry.isImplicit} decides whether a range scan reads the records or the entries of a stored index.
 *
 * <p>All reads include orphans. A <em>position</em> is an opaque byte string from which a scan can resume in a later snapshot.
 * Members exchange and store positions, so their bytes must not change.
 */
package io.ostraka.node.layout;
