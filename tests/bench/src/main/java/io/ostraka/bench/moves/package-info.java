/** Moves and splits of chunks: how fast they are, and what clients feel of them. */
package io.ostraka.bench.moves;
