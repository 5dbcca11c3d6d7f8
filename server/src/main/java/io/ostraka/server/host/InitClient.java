package io.ostraka.server.host;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import io.ostraka.security.user.Scram;
import io.ostraka.server.process.SecuritySettings;
import io.ostraka.sharding.hosts.HostReport;
import io.ostraka.wire.client.ClientLimits;
import io.ostraka.wire.client.ClusterClient;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/**
 * Asks a host to create a cluster, and waits until the hosts that are running have formed it.
 *
 * @param absentHosts the hosts of {@code --join} that need not reply, because the operator knows that they hold no data
 * @param patience how long to wait for the host, and then for the others of its {@code --join}; positive
 */
@NullMarked
public record InitClient(
        String host,
        SecuritySettings security,
        Optional<String> rootPassword,
        List<String> absentHosts,
        Duration patience) {
    public static final Duration DEFAULT_PATIENCE = Duration.ofSeconds(30);

    private static final long REQUEST_MILLIS = 60_000;
    private static final long SETTLE_MILLIS = 120_000;
    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

    /** A shorter wait is usual when a script has just started the hosts, so it is not reported. */
    private static final long QUIET_MILLIS = 3_000;

    /** A busy host can need longer to reply than servers allow each other. */
    private static final ClientLimits LIMITS = ClientLimits.DEFAULT.withTimeouts(DEFAULT_PATIENCE);

    public InitClient(String host, SecuritySettings security, Optional<String> rootPassword) {
        this(host, security, rootPassword, List.of(), DEFAULT_PATIENCE);
    }

    /** Returns the reply of {@code listHosts}, once it says {@code settled} or after two minutes. */
    public BsonDocument run() {
        return run(_ -> {});
    }

    /** Runs as {@link #run()} does, and passes the reason for each long wait to {@code waiting}. */
    public BsonDocument run(Consumer<String> waiting) {
        try (ClusterClient client = security.newClient(LIMITS)) {
            awaitHost(client, waiting);
            BsonDocument command = new BsonDocument(ClusterInit.COMMAND, new BsonInt32(1));
            rootPassword.ifPresent(_ -> command.append(ClusterInit.CREDENTIALS, new BsonDocument()));
            if (!absentHosts.isEmpty()) {
                command.append(
                        ClusterInit.ABSENT_HOSTS,
                        new BsonArray(absentHosts.stream().map(BsonString::new).toList()));
            }
            BsonDocument reply = request(client, command, waiting);
            if (reply.get(ClusterInit.ITERATIONS) instanceof BsonDocument iterations) {
                reply = request(client, command.append(ClusterInit.CREDENTIALS, credentials(iterations)), waiting);
            }
            return awaitSettled(client, reply.getInt32(ClusterInit.JOINING).getValue());
        }
    }

    private BsonDocument request(ClusterClient client, BsonDocument command, Consumer<String> waiting) {
        return retry(
                () -> call(client, command),
                error -> error.code() == ErrorCode.NODE_NOT_FOUND || ClusterClient.wasNotSent(error),
                _ -> waiting.accept("Waiting for the other hosts of --join."));
    }

    private BsonDocument credentials(BsonDocument iterations) {
        BsonDocument credentials = new BsonDocument();
        iterations.forEach((mechanism, count) -> credentials.put(
                mechanism,
                Scram.named(mechanism)
                        .orElseThrow()
                        .credential(
                                ClusterInit.ROOT,
                                rootPassword.orElseThrow(),
                                count.asNumber().intValue())));
        return credentials;
    }

    /** A script runs init right after starting the hosts. */
    private void awaitHost(ClusterClient client, Consumer<String> waiting) {
        try {
            var _ = retry(
                    () -> call(client, new BsonDocument(HostReport.IDENTIFY, new BsonInt32(1))),
                    error -> error.code() == ErrorCode.HOST_UNREACHABLE || error.code() == ErrorCode.NETWORK_TIMEOUT,
                    error -> waiting.accept("Waiting for the host: " + error.getMessage()));
        } catch (CommandException e) {
            if (e.code() == ErrorCode.COMMAND_NOT_FOUND) {
                throw e.withMessage(host + " is not a host. Name the --port of a process of 'ostraka start'.");
            }
            throw e.withMessage("Cannot reach the host " + host + ": " + e.getMessage()
                    + ". It must be running, with the same key and TLS settings as init.");
        }
    }

    private BsonDocument retry(
            Supplier<BsonDocument> request, Predicate<CommandException> retryable, Consumer<CommandException> report) {
        Deadline deadline = Deadline.in(Clock.SYSTEM, patience.toMillis());
        Deadline quiet = Deadline.in(Clock.SYSTEM, QUIET_MILLIS);
        while (true) {
            try {
                return request.get();
            } catch (CommandException e) {
                if (!retryable.test(e) || deadline.hasPassed()) {
                    throw e;
                }
                if (quiet.hasPassed()) {
                    report.accept(e);
                    quiet = Deadline.never(Clock.SYSTEM);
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
