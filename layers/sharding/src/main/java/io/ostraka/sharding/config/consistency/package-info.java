/** Metadata and index consistency checks across shards. */
package io.ostraka.sharding.config.consistency;
