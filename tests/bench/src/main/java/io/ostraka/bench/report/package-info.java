/** Measurements of Ostraka beside MongoDB, and their presentation as a table and a plot. */
package io.ostraka.bench.report;
