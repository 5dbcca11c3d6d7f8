/** Reads a scope as it is now, or as it was: from the snapshot history or from a backup. */
package io.ostraka.undo.source;
