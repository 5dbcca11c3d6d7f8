package io.ostraka.core.operation;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import java.util.Optional;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonValue;

/**
 * The client of a connection.
 *
 * @param metadata the {@code client} document of its handshake, or of the client for which a cluster member sends a request
 * @param ofCluster whether it authenticated as a member of this cluster
 * @param header what such a member has sent with the current request
 */
public record Client(
        long connectionId,
        String remote,
        Optional<RawDocument> metadata,
        User user,
        boolean ofCluster,
        Connection connection,
        Permit permit,
        RequestHeader header) {
    public static final Client INTERNAL = new Client(0, "internal", Optional.empty(), User.CLUSTER, true);

    public Client(
            long connectionId,
            String remote,
            Optional<RawDocument> metadata,
            User user,
            boolean ofCluster,
            Connection connection) {
        this(connectionId, remote, metadata, user, ofCluster, connection, Permit.UNRESTRICTED, RequestHeader.NONE);
    }

    /** Creates a client that has no socket. */
    public Client(long connectionId, String remote, Optional<RawDocument> metadata, User user, boolean ofCluster) {
        this(connectionId, remote, metadata, user, ofCluster, new Connection());
    }

    public Client withMetadata(RawDocument other) {
        return new Client(connectionId, remote, Optional.of(other), user, ofCluster, connection, permit, header);
    }

    /** Returns this cluster member for one request, with the client and the user for which it acts. */
    public Client sending(RequestHeader sent, Optional<RawDocument> roles) {
        User acting = user;
        if (roles.isPresent()) {
            User named = sent.user() == null || sent.userDatabase() == null
                    ? User.CLUSTER
                    : User.CLUSTER.actingFor(sent.user(), sent.userDatabase());
            acting = named.withAccount(roles.get().compact(), sent.userCreatedAt());
        }
        Optional<RawDocument> origin = sent.origin() == null ? metadata : Optional.of(sent.origin());
        return new Client(connectionId, remote, origin, acting, ofCluster, connection, permit, sent);
    }

    /** Returns the connection ID as a 32-bit integer for as long as it fits. */
    public BsonValue shownConnectionId() {
        return connectionId <= Integer.MAX_VALUE ? new BsonInt32((int) connectionId) : new BsonInt64(connectionId);
    }

    public Optional<String> appName() {
        return metadata.map(document -> document.find("application"))
                .filter(RawCursor::isDocument)
                .map(application -> application.document().get("name"))
                .filter(BsonValue::isString)
                .map(name -> name.asString().getValue());
    }

    /** Returns the address of the application, also if a router sent the request. */
    public String originalAddress() {
        return metadata.filter(_ -> ofCluster)
                .map(document -> document.find("mongos"))
                .filter(RawCursor::isDocument)
                .map(router -> router.document().get("client"))
                .filter(BsonValue::isString)
                .map(address -> address.asString().getValue())
                .orElse(remote);
    }

    /** Returns the effective user as {@code name@database}, or an empty string. */
    public String userName() {
        return user.effective()
                .filter(found -> !found.name().isEmpty())
                .map(found -> found.name() + "@" + found.database())
                .orElse("");
    }

    public Client as(User other) {
        return as(other, permit);
    }

    /** Returns this client for one authorized request. */
    public Client as(User other, Permit granted) {
        return new Client(connectionId, remote, metadata, other, ofCluster, connection, granted, header);
    }
}
