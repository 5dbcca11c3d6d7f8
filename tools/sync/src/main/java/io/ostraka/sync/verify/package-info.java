/** Compares both sides, also while the source is being written. */
package io.ostraka.sync.verify;
