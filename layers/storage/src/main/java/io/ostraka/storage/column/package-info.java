/** Encodes sorted measurements and index entries as blocks of compressed columns; see docs/internals/time-series.md. */
package io.ostraka.storage.column;
