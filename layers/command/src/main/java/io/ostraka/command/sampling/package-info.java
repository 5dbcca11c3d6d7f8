/** Query sampling for {@code analyzeShardKey}: requests, configuration and the per-process sampler. */
package io.ostraka.command.sampling;
