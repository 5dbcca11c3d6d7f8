/** Groups time series measurements from in-memory blocks of columns. See decision 31. */
package io.ostraka.query.column;
