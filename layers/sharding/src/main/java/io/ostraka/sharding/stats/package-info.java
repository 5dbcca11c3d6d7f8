/**
 * What a process counts of its part in a cluster, for {@code serverStatus.shardingStatistics}.
 *
 * <p><b>Always.</b> Counters begin at zero with the process and outlive a leadership; they are stored nowhere.
 */
package io.ostraka.sharding.stats;
