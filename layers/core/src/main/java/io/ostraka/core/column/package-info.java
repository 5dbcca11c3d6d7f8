/** The interfaces through which queries read the sealed blocks of a time series; see decision 80. */
package io.ostraka.core.column;
