/**
 * Decides where the members of replica sets run in a cluster of hosts. Everything here is a value or a pure function;
 * {@code sharding.config.hosts} stores the results. See docs/internals/hosts.md.
 */
package io.ostraka.sharding.hosts;
