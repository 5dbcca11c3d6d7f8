/** Runs third-party frameworks against an embedded cluster. Only {@code ./ostraka test --long} builds this module. */
package io.ostraka.ecosystem;
