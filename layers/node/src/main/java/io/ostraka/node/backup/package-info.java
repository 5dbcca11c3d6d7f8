/** The checkpoints that a member serves to backups. The log that goes with them is {@code node.apply.RedoLog}. */
package io.ostraka.node.backup;
