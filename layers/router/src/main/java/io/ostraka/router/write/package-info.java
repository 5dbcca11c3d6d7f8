/**
 * Batches of writes on a cluster.
 *
 * <p><b>Way through.</b> {@link io.ostraka.router.write.RoutedWrites} is the entry point. {@code StatementRouter} turns
 * each statement's plan into a {@link io.ostraka.router.write.Route}, and uses {@link io.ostraka.router.write.Picker} to
 * locate a document. {@link io.ostraka.router.write.BatchWriter} sends the statements, and retries those whose shard
 * reported stale routing. {@code FindAndModifyWriter} sends a {@code findAndModify}.
 *
 * <p><b>Always.</b> A statement is sent again only when its shard says that it did nothing, or when the client numbered
 * it. Indexes in answers are the client's.
 */
package io.ostraka.router.write;
