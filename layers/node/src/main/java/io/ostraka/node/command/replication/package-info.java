/**
 * Replica set administration and status.
 */
package io.ostraka.node.command.replication;
