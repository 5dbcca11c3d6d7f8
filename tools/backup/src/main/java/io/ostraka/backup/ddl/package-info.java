/** Reconstructs DDL operations from archived redo logs, for listing them and for restoring to before one. */
package io.ostraka.backup.ddl;
