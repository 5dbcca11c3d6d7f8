/** Benchmarks with gigabytes of data: uncached reads, data movement, failover, time series and undo. */
package io.ostraka.bench.size;
