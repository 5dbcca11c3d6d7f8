/**
 * The state of a member at one moment, and the documents in it.
 *
 * <p><b>Way through.</b> {@link io.ostraka.node.view.Snapshots} opens a {@link io.ostraka.node.view.Snapshot}: a snapshot of the
 * store with the catalog, the ownership and the position that belong to it. Commands get documents, indexes and
 * placement from one snapshot and from nowhere else.
 *
 * <p><b>Always.</b> A snapshot stands between two log entries. It never changes, and must be closed.
 *
 * <p><b>Not here.</b> Filters and plans ({@code query}); who may read.
 */
package io.ostraka.node.view;
