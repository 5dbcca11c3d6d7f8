/** The {@code ostraka lab} command line. */
package io.ostraka.lab.cli;
