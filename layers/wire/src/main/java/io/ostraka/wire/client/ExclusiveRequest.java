package io.ostraka.wire.client;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A request on an exclusive connection, from sending it until the connection returns to its pool. One thread at a time. */
@NullMarked
final class ExclusiveRequest implements ExclusiveConnection.Patience {
    private final Peer peer;
    private final ExclusiveConnection connection;
    private final Deadline deadline;
    private final Operation operation;
    private final AtomicBoolean claimed = new AtomicBoolean();
    private @Nullable RawDocument reply;
    private @Nullable CommandException failure;

    ExclusiveRequest(Peer peer, ExclusiveConnection connection, Deadline deadline, Operation operation) {
        this.peer = peer;
        this.connection = connection;
        this.deadline = deadline;
        this.operation = operation;
    }

    /** Sends the request. {@link #reply} reports a failure. */
    void send(RawDocument body, Map<String, List<RawDocument>> sequences) {
        try {
            connection.send(body, sequences);
        } catch (CommandException error) {
            failure = error;
        } catch (RuntimeException | Error error) {
            abandon();
            throw error;
        }
    }

    /** Returns whether a successful reply arrives within a timeout. */
    boolean succeedsWithin(long nanos) {
        try {
            if (reply == null && failure == null && connection.replyArrives(nanos)) {
                reply = connection.receive(deadline, this);
            }
        } catch (CommandException error) {
            failure = error;
        }
        return reply != null && ClusterClient.isOk(reply);
    }

    /** Waits for the reply and releases the connection. Single-use. */
    RawDocument reply() {
        if (!claimed.compareAndSet(false, true)) {
            throw new IllegalStateException("The request was already finished or abandoned");
        }
        try {
            if (failure != null) {
                throw failure;
            }
            return reply != null ? reply : connection.receive(deadline, this);
        } finally {
            reply = null;
            peer.giveBack(connection);
        }
    }

    /** Cancels the request and closes its cursor, unless {@link #reply} was called. */
    void abandon() {
        if (claimed.compareAndSet(false, true)) {
            if (reply != null) {
                peer.closeCursor(reply);
            }
            peer.giveBack(connection);
        }
    }

    @Override
    public void checkAlive() {
        operation.checkAlive();
    }

    @Override
    public void silent() {
        peer.askForSignOfLife();
    }
}
