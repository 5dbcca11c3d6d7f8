/**
 * Size statistics of collections, databases and key ranges.
 */
package io.ostraka.node.command.statistics;
