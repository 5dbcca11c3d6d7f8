/** The byte budget that keeps requests, replies, cursors and query operators within the Java heap. */
package io.ostraka.core.memory;
