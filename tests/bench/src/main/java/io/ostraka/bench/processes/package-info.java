/** Benchmarks that run each server in its own process. */
package io.ostraka.bench.processes;
