/** The delay and the CPU cost of change streams. */
package io.ostraka.bench.stream;
