/** The local files of an undo. They hold users' documents, so only their owner can read them. */
package io.ostraka.undo.file;
