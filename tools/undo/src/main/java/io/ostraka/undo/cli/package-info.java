/** The command line of {@code ostraka undo}. */
package io.ostraka.undo.cli;
