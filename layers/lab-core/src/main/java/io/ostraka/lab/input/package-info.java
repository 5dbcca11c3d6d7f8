/** Samples documents, and extracts the queries from log entries, profiler entries and commands. */
package io.ostraka.lab.input;
