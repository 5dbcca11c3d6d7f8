/** Benchmarks of transactions, ordered inserts and hedged reads on clusters of separate processes. */
package io.ostraka.bench.transactions;
