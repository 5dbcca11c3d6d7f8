/** Adding, listing, draining and removing shards. */
package io.ostraka.sharding.config.shards;
