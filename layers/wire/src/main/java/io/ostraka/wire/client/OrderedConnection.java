package io.ostraka.wire.client;

import io.ostraka.core.bson.RawDocument;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;

/** A dedicated connection whose requests run in the order sent, without waiting for earlier replies. Thread-safe. */
@NullMarked
public final class OrderedConnection implements AutoCloseable {
    private final PeerConnection connection;

    OrderedConnection(PeerConnection connection) {
        this.connection = connection;
    }

    /**
     * Sends a request as it is, blocking while the network is congested. The reply can be an error. There is no timeout: closing fails
     * the request.
     */
    public CompletableFuture<RawDocument> send(RawDocument request) {
        return connection.send(request, Map.of()).answer();
    }

    /** Whether the connection leads to another host. */
    public boolean isRemote() {
        return connection.isRemote();
    }

    @Override
    public void close() {
        connection.close();
    }
}
