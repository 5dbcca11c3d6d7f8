/** The build step that replaces {@code invokedynamic} with ordinary classes and methods. See decision 35. */
package io.ostraka.desugar;
