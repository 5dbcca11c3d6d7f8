package io.ostraka.acceptance.support;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.HybridClock;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Ids;
import io.ostraka.server.process.ProcessSettings;
import io.ostraka.wire.auth.ClusterKey;
import io.ostraka.wire.client.ClientLimits;
import io.ostraka.wire.client.ClusterClient;
import io.ostraka.wire.transport.FrameBounds;
import io.ostraka.wire.transport.Sockets;
import org.bson.BsonDocument;
import org.bson.Document;

/** Speaks to servers as a process of their cluster does. */
public final class AsCluster implements AutoCloseable {
    private static final long MILLIS = 60_000;

    private final ClusterClient client;

    /** For servers that were given no key. */
    public AsCluster() {
        this(ProcessSettings.OPEN_KEY);
    }

    public AsCluster(ClusterKey key) {
        Clock clock = Clock.SYSTEM;
        client = new ClusterClient(new ClusterClient.Parts(
                new Sockets(FrameBounds.DEFAULT, clock),
                key,
                new HybridClock(clock),
                clock,
                Ids.system(),
                ClientLimits.DEFAULT));
    }

    /**
     * Runs a command on {@code admin}.
     *
     * @throws io.ostraka.core.error.CommandException what was answered
     */
    public BsonDocument run(String address, Document command) {
        return run(address, "admin", command);
    }

    /** The same on another database. */
    public BsonDocument run(String address, String database, Document command) {
        return client.run(
                        address,
                        database,
                        RawDocument.of(command.toBsonDocument()),
                        Operation.ofProcess("test", database, Deadline.in(Clock.SYSTEM, MILLIS)))
                .toBson();
    }

    public ClusterClient client() {
        return client;
    }

    @Override
    public void close() {
        client.close();
    }
}
