/** Undo records, and reads of past states through them. */
package io.ostraka.storage.undo;
