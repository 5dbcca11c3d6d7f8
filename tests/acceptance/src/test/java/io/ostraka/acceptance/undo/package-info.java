/** Runs {@code ostraka undo} against clusters and replica sets. */
package io.ostraka.acceptance.undo;
