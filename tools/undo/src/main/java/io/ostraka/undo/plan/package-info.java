/** Saves states in local files, and compares them into a plan of conditional writes. */
package io.ostraka.undo.plan;
