/**
 * The state of each collection on one shard: which ranges the shard owns, who blocks its writers, and when a leftover copy is
 * dropped. Start with {@link io.ostraka.sharding.placement.LocalPlacements}, which lists the states and their transitions.
 */
package io.ostraka.sharding.placement;
