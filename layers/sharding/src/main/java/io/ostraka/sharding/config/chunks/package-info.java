/** Commands that split, merge and migrate chunks. */
package io.ostraka.sharding.config.chunks;
