/** Scans the blocks of a time series; see decision 80. */
package io.ostraka.query.column;
