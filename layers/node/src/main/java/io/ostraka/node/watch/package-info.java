/**
 * Change streams: the oplog as clients see it.
 *
 * <p><b>Way through.</b> {@link io.ostraka.command.watch.ChangeStreamRequest} is what {@code $changeStream} asks for,
 * {@link io.ostraka.node.watch.ChangeEvents} makes events of rows, {@link io.ostraka.node.watch.ChangeStream} is the cursor:
 * it reads the rows of a snapshot, gives the batch its resume token, and waits for the Applier where there is nothing new.
 *
 * <p><b>Always.</b> Only what is applied is shown, in the order of the log. What the mover writes is no change. A router, which
 * must know of every shard how far it has come, is answered when there is something to see and soon after anything was
 * applied.
 *
 * <p><b>Not here.</b> The bytes of resume tokens: {@code wire.watch}.
 */
package io.ostraka.node.watch;
