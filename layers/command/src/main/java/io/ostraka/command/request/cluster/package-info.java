/** The requests that routers send to shards and config servers. */
package io.ostraka.command.request.cluster;
