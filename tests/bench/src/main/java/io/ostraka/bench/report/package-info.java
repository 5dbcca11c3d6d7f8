/** Measurements of Ostraka beside MongoDB, and their presentation as a table. */
package io.ostraka.bench.report;
