package io.ostraka.wire.server;

import io.ostraka.core.check.Check;
import io.ostraka.core.time.Timeouts;
import java.time.Duration;

/**
 * Bounds of a server.
 *
 * @param maxConnections clients' connections at once; more are closed as they arrive, unless
 *     {@link ConnectionSlots} evicts an unauthenticated one
 * @param platformConnections connections at once that are read by platform threads; those that come after them are read by
 *     virtual ones
 * @param perClusterConnection requests at once on one connection of our own processes
 * @param sends how long a reply may make no progress before its client is disconnected
 * @param receives how long a partly received request may make no progress
 * @param abandoned after which a request that still runs is ended if its client has gone
 * @param closes within which everything must have ended when the server stops
 */
public record ServerLimits(
        int maxConnections,
        int platformConnections,
        int perClusterConnection,
        Duration sends,
        Duration receives,
        Duration abandoned,
        Duration closes) {
    public static final ServerLimits DEFAULT = new ServerLimits(
            65_536,
            128,
            20_000,
            Timeouts.REPLY_TRANSFER.duration(),
            Timeouts.REQUEST_TRANSFER.duration(),
            Duration.ofSeconds(1),
            Duration.ofSeconds(8));

    public ServerLimits {
        Check.that(maxConnections > 0, "a server takes at least one connection");
        Check.that(platformConnections >= 0, "a number of threads is not negative");
        Check.that(perClusterConnection > 0, "a connection takes at least one request");
    }

    public ServerLimits withMaxConnections(int connections) {
        return new ServerLimits(
                connections, platformConnections, perClusterConnection, sends, receives, abandoned, closes);
    }
}
