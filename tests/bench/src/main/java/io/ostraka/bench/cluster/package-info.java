/** Starts Ostraka or MongoDB as real processes on loopback, and reads their resource use. Linux only. */
package io.ostraka.bench.cluster;
