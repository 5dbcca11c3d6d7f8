/** {@code ostraka status} and {@code ostraka recover}, which work through any surviving router of a cluster. */
package io.ostraka.status;
