/**
 * Change stream arguments and resume tokens. A token is {@code {_data: hex}}: {@code 82} and eight bytes of cluster
 * time, then {@code FF} for a high-water mark. An event has instead the shard name in UTF-8 (empty if unsharded),
 * {@code 00}, four bytes for its index in the proposal, one for the kind (1 after an invalidation), and four for the
 * fragment. Tokens sort in event order, across all shards.
 */
package io.ostraka.command.watch;
