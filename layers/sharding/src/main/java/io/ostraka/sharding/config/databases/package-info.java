/** Changing the primary shard of a database. */
package io.ostraka.sharding.config.databases;
