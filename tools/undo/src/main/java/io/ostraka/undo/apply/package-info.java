/** Applies a plan to the deployment, and records the outcome of each write. */
package io.ostraka.undo.apply;
