/**
 * The wire protocol: transports, messages, the server, and clients for other cluster processes.
 */
package io.ostraka.wire;
