/** A member's data directory: its lock, stamp, free space and spill files. */
package io.ostraka.storage.directory;
