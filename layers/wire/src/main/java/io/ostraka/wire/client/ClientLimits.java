package io.ostraka.wire.client;

import io.ostraka.core.check.Check;
import io.ostraka.core.time.Timeouts;
import java.time.Duration;

/**
 * Bounds of the connections to other processes.
 *
 * @param connectionsPerPeer connections to one process; requests share them
 * @param exclusivePerPeer further ones at the most, of which each carries one request at a time; 0 for none
 * @param platformReaders connections at once, to all processes, that are read by platform threads; others by virtual ones
 * @param connects within which a connection must stand
 * @param silence after which a process that has said nothing, and has something to answer, is asked whether it is there
 * @param signOfLife within which it must say so, or its connections are broken
 */
public record ClientLimits(
        int connectionsPerPeer,
        int exclusivePerPeer,
        int platformReaders,
        Duration connects,
        Duration silence,
        Duration signOfLife) {
    public static final ClientLimits DEFAULT = new ClientLimits(
            2, 16, 64, Timeouts.CONNECT.duration(), Duration.ofSeconds(2), Timeouts.HEARTBEAT.duration());

    public ClientLimits {
        Check.that(connectionsPerPeer > 0, "two processes need a connection to talk");
    }

    /** Returns these limits with another timeout for connecting and for a heartbeat. */
    public ClientLimits withTimeouts(Duration timeout) {
        return new ClientLimits(connectionsPerPeer, exclusivePerPeer, platformReaders, timeout, silence, timeout);
    }
}
