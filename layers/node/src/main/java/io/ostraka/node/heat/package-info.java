/** Samples the shard keys of reads and writes for the key heat map. */
package io.ostraka.node.heat;
