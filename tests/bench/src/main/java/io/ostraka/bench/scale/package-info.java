/** Measures how the cost of operations grows with the number of chunks. */
package io.ostraka.bench.scale;
