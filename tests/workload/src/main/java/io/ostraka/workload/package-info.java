/** Generates data and queries for both the tests and the benchmarks. */
package io.ostraka.workload;
