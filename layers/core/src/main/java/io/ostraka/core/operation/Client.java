package io.ostraka.core.operation;

import io.ostraka.core.bson.RawDocument;
import java.util.Optional;

/**
 * The client of a connection.
 *
 * @param metadata the {@code client} document of its handshake
 * @param ofCluster whether it authenticated as a member of this cluster
 */
public record Client(
        long connectionId,
        String remote,
        Optional<RawDocument> metadata,
        User user,
        boolean ofCluster,
        Connection connection,
        Permit permit) {
    public static final Client INTERNAL = new Client(0, "internal", Optional.empty(), User.CLUSTER, true);

    public Client(
            long connectionId,
            String remote,
            Optional<RawDocument> metadata,
            User user,
            boolean ofCluster,
            Connection connection) {
        this(connectionId, remote, metadata, user, ofCluster, connection, Permit.UNRESTRICTED);
    }

    /** Creates a client that has no socket. */
    public Client(long connectionId, String remote, Optional<RawDocument> metadata, User user, boolean ofCluster) {
        this(connectionId, remote, metadata, user, ofCluster, new Connection());
    }

    public Client as(User other) {
        return as(other, permit);
    }

    /** Returns this client for one authorized request. */
    public Client as(User other, Permit granted) {
        return new Client(connectionId, remote, metadata, other, ofCluster, connection, granted);
    }
}
