/**
 * Open cursors and their batches.
 */
package io.ostraka.command.cursor;
