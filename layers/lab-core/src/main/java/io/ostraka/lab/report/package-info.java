/** Presents an analysis as text, JSON or HTML. */
package io.ostraka.lab.report;
