/** Benchmarks of a shard with much data, many files or many collections. */
package io.ostraka.bench.size;
