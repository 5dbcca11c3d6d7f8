/** Seals time series into blocks, and converts those of earlier data formats; see decision 80. */
package io.ostraka.node.series;
