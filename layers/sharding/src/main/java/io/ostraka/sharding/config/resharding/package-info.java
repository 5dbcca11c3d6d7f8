/** Commands that reshard, move or unshard a collection. */
package io.ostraka.sharding.config.resharding;
