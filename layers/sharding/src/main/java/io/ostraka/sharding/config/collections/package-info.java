/** DDL commands that shard, modify, rename and drop collections. */
package io.ostraka.sharding.config.collections;
