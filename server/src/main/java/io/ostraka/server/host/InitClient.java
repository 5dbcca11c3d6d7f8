package io.ostraka.server.host;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import io.ostraka.server.process.SecuritySettings;
import io.ostraka.sharding.hosts.HostReport;
import io.ostraka.wire.client.ClusterClient;
import java.time.Duration;
import java.util.Optional;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** Asks a host to create a cluster, and waits until the hosts that are running have formed it. */
@NullMarked
public record InitClient(String host, SecuritySettings security, Optional<String> rootPassword) {
    private static final long START_MILLIS = 30_000;
    private static final long REQUEST_MILLIS = 60_000;
    private static final long SETTLE_MILLIS = 120_000;
    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

    /** Returns the reply of {@code listHosts}, once it says {@code settled} or after two minutes. */
    public BsonDocument run() {
        try (ClusterClient client = security.newClient()) {
            awaitHost(client);
            BsonDocument command = new BsonDocument(ClusterInit.COMMAND, new BsonInt32(1));
            rootPassword.ifPresent(password -> command.append(ClusterInit.PASSWORD, new BsonString(password)));
            return awaitSettled(
                    client, call(client, command).getInt32(ClusterInit.JOINING).getValue());
        }
    }

    /** A script runs init right after starting the hosts. */
    private void awaitHost(ClusterClient client) {
        Deadline deadline = Deadline.in(Clock.SYSTEM, START_MILLIS);
        while (true) {
            try {
                var _ = call(client, new BsonDocument(HostReport.IDENTIFY, new BsonInt32(1)));
                return;
            } catch (CommandException e) {
                if (e.code() == ErrorCode.COMMAND_NOT_FOUND) {
                    throw e.withMessage(host + " is not a host. Name the --port of a process of 'ostraka start'.");
                }
                if (!ClusterClient.wasRefused(e) || deadline.hasPassed()) {
                    throw e.withMessage("Cannot reach the host " + host + ": " + e.getMessage()
                            + ". It must be running, with the same key and TLS settings as init.");
                }
            }
            Clock.SYSTEM.pause(POLL_INTERVAL.toNanos());
        }
    }

    private BsonDocument awaitSettled(ClusterClient client, int hosts) {
        Deadline deadline = Deadline.in(Clock.SYSTEM, SETTLE_MILLIS);
        while (true) {
            try {
                BsonDocument cluster = call(client, new BsonDocument("listHosts", new BsonInt32(1)));
                if (deadline.hasPassed()
                        || (isSettled(cluster) && cluster.getArray("hosts").size() >= hosts)) {
                    return cluster;
                }
            } catch (CommandException e) {
                if (deadline.hasPassed()) {
                    throw e.withMessage("The cluster was created, but does not reply: " + e.getMessage());
                }
            }
            Clock.SYSTEM.pause(POLL_INTERVAL.toNanos());
        }
    }

    public static boolean isSettled(BsonDocument cluster) {
        return BsonBoolean.TRUE.equals(cluster.get("settled"));
    }

    private BsonDocument call(ClusterClient client, BsonDocument command) {
        Operation operation =
                Operation.ofProcess(command.getFirstKey(), "admin", Deadline.in(Clock.SYSTEM, REQUEST_MILLIS));
        return client.run(host, "admin", RawDocument.of(command), operation).toBson();
    }
}
