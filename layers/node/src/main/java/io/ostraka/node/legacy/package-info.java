/** Reads and retires data that only earlier releases write. */
package io.ostraka.node.legacy;
