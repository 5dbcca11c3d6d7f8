/** Generates, measures and ranks candidate shard keys. */
package io.ostraka.lab.analysis;
