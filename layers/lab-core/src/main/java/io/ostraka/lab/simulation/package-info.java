/** Grows a sharded collection in memory, using the server's splitting, balancing and targeting code. */
package io.ostraka.lab.simulation;
