/** Builds data directories from a backup. Start reading at {@code RestoreJob}. */
package io.ostraka.backup.restore;
