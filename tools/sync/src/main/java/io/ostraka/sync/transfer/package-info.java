/** Copies and follows. A change event only names what is stale; its current state is read from the source. */
package io.ostraka.sync.transfer;
