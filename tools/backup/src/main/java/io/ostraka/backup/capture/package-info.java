/** Copies checkpoints and redo logs from a running deployment. Start reading at {@code BackupJob}. */
package io.ostraka.backup.capture;
