/** The steps of an undo, its directory and its report. Start reading at {@code Undo}. */
package io.ostraka.undo.run;
