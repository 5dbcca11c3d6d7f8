/** How soon a change stream tells of a write: {@link io.ostraka.bench.stream.StreamLatency}. */
package io.ostraka.bench.stream;
