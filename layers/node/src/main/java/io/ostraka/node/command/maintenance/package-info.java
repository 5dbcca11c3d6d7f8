/**
 * Validation, compaction, fsync and cluster settings.
 */
package io.ostraka.node.command.maintenance;
