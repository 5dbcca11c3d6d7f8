/** Runs application workloads on Ostraka and MongoDB in turns, and compares their answers and speed. */
package io.ostraka.bench.compare;
