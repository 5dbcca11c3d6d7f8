/** The command line of {@code ostraka sync}. */
package io.ostraka.sync.cli;
