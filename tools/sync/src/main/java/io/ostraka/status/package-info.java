/** {@code ostraka status}, which reports a cluster's state from a router's {@code clusterOverview}. */
package io.ostraka.status;
