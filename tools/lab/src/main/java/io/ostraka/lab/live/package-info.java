/** Reads a running deployment through the MongoDB driver. */
package io.ostraka.lab.live;
