/** The rule for where zoned data may be. It needs no running cluster. */
package io.ostraka.sharding.zones;
