/** One process of {@code ostraka start}: a router, and the members that the config servers place on it. See docs/internals/hosts.md. */
package io.ostraka.server.host;
