/**
 * What a member shows of itself in its database {@code local}, read-only: the oplog, the configuration of its set, and its
 * start.
 *
 * <p><b>Way through.</b> A {@link io.ostraka.node.local.Oplog} makes an {@link io.ostraka.node.local.OplogEntry} of the rows
 * of each proposal; {@link io.ostraka.node.local.FixedCollection} shows documents that are made when they are asked for. A
 * member gives them to its snapshots, where a query finds them beside the collections.
 *
 * <p><b>Always.</b> A proposal is one entry with one time. Nothing is stored: entries are made of the rows when they are read.
 *
 * <p><b>Not here.</b> Collections that clients make in {@code local}: those are in a store of their own.
 */
package io.ostraka.node.local;
