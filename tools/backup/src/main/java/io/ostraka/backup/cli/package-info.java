/** The command lines of {@code ostraka backup} and {@code ostraka restore}. */
package io.ostraka.backup.cli;
