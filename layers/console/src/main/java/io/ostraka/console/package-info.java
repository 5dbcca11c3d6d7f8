/** The HTTP endpoint: metrics, health checks and the web console. */
package io.ostraka.console;
