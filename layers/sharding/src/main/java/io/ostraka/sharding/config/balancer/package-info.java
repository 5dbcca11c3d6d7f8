/** The balancer, the defragmenter, the AutoMerger and their commands. */
package io.ostraka.sharding.config.balancer;
