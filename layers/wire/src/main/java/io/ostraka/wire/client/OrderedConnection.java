package io.ostraka.wire.client;

import io.ostraka.core.bson.RawDocument;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.NullMarked;

/** A dedicated connection whose requests run in the order sent, without waiting for earlier replies. Thread-safe. */
@NullMarked
public final class OrderedConnection implements AutoCloseable {
    private final PeerConnection connection;
    private final UnaryOperator<RawDocument> toRequest;

    OrderedConnection(PeerConnection connection, UnaryOperator<RawDocument> toRequest) {
        this.connection = connection;
        this.toRequest = toRequest;
    }

    /** Sends a command to {@code admin}, blocking while the network is congested. It has no timeout: closing fails it. */
    public CompletableFuture<RawDocument> send(RawDocument command) {
        return connection.send(toRequest.apply(command), Map.of()).answer().thenApply(ClusterClient::checked);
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
