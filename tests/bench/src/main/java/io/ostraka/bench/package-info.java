/**
 * The benchmarks behind the manual's figures, and the soak test. {@link io.ostraka.bench.Main} selects one, and all start their
 * servers through the {@code cluster} package. This module is not shipped.
 */
package io.ostraka.bench;
