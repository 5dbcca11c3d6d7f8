/**
 * Work that each member does on its own files, in any replica set state: freeing the space of deleted data, scrubbing,
 * and holding files still for {@code fsyncLock}. None of it changes what readers see.
 */
package io.ostraka.node.disk;
