/** Zones: their shards, key ranges and commands. */
package io.ostraka.sharding.config.zones;
