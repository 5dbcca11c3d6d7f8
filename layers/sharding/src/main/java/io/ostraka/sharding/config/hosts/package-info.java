/** The config server primary's side of a cluster of hosts: it collects their reports, and stores what the planner decides. */
package io.ostraka.sharding.config.hosts;
