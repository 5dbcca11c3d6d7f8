/** Benchmarks of the shard key lab and of query sampling. */
package io.ostraka.bench.lab;
