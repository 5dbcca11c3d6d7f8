/**
 * Change streams through a router: those of all shards as one, in the order of cluster time.
 *
 * <p><b>Way through.</b> {@link io.ostraka.router.watch.OpenStreams} opens one stream on each shard and one on the config
 * servers' list of shards; {@link io.ostraka.router.watch.ShardFeed} is one of them,
 * {@link io.ostraka.router.watch.ClusterStream} the client's cursor over all.
 *
 * <p><b>Always.</b> An event is shown when every other shard is known to have come to its time, so nothing is ever shown
 * late. A shard where nobody writes is asked to come there by an entry that changes nothing. Wherever a collection moves, its
 * shard is watched: a shard that is added is learned of, in its place in the order, before anything can be written to it. A
 * feed that breaks is opened again where it was.
 *
 * <p><b>Not here.</b> Events and tokens: {@code node.watch} and {@code wire.watch}.
 */
package io.ostraka.router.watch;
