/**
 * The accumulators of grouping and window stages.
 */
package io.ostraka.query.accumulator;
