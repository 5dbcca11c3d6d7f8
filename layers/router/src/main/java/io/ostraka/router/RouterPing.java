package io.ostraka.router;

import io.ostraka.command.admin.Health;
import io.ostraka.command.admin.ProcessInfo;
import io.ostraka.command.request.cluster.RoutingRequests.RouterPingRequest;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.task.Task;
import io.ostraka.core.task.Trigger;
import io.ostraka.core.time.Clock;
import io.ostraka.router.remote.ConfigServers;
import io.ostraka.router.remote.Shards;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps this router's document in {@code config.mongos} up to date. */
@NullMarked
final class RouterPing implements Task.Step {
    private static final Logger LOG = LoggerFactory.getLogger(RouterPing.class);
    private static final Duration INTERVAL = Duration.ofSeconds(10);

    /** Applies until the first ping succeeds, because only registered routers are notified of changed settings. */
    private static final Duration REGISTRATION_INTERVAL = Duration.ofSeconds(1);

    private static final long TIMEOUT_MILLIS = 5_000;

    private final ConfigServers config;
    private final Shards shards;
    private final ProcessInfo process;
    private final Clock clock;
    private final long created;
    private volatile Optional<String> failure = Optional.of("no request has completed yet");

    private final CompletableFuture<Void> registered = new CompletableFuture<>();

    RouterPing(ConfigServers config, Shards shards, ProcessInfo process, Clock clock) {
        this.config = config;
        this.shards = shards;
        this.process = process;
        this.clock = clock;
        this.created = clock.wallMillis();
    }

    /** Completes when the first ping has succeeded. */
    CompletableFuture<Void> registered() {
        return registered;
    }

    @Override
    public Trigger run(Operation operation) {
        try {
            BsonDocument row = new BsonDocument(
                            "up", new BsonInt64((clock.nanos() - process.startedNanos()) / 1_000_000_000))
                    .append("waiting", BsonBoolean.TRUE)
                    .append("mongoVersion", new BsonString(ProcessInfo.COMPATIBLE_VERSION))
                    .append("created", new BsonDateTime(created))
                    .append("advisoryHostFQDNs", new BsonArray());
            BsonDocument command = new RouterPingRequest(process.host(), row).toBson();
            BsonDocument reply = config.ask(command, operation.task("ping", Deadline.in(clock, TIMEOUT_MILLIS)));
            LOG.trace("Registered with the config servers: {}", reply);
            registered.complete(null);
            failure = Optional.empty();
            // An idle router must follow membership changes while it can still reach a member it knows.
            Operation discovery = operation.task("hello", Deadline.in(clock, TIMEOUT_MILLIS));
            config.set().discover(discovery);
            shards.refreshIfLoaded(discovery);
        } catch (CommandException e) {
            LOG.debug("The ping of the config servers failed", e);
            failure = Optional.of(String.valueOf(e.getMessage()));
            loadShardsFromSecondary(operation);
        }
        return Trigger.after(registered.isDone() ? INTERVAL : REGISTRATION_INTERVAL);
    }

    private void loadShardsFromSecondary(Operation operation) {
        try {
            if (!registered.isDone()) {
                var _ = shards.known(operation.task("listShards", Deadline.in(clock, TIMEOUT_MILLIS)));
            }
        } catch (CommandException e) {
            LOG.debug("No config server has listed the shards", e);
        }
    }

    /** A router that has reached the config servers once keeps serving without them, so it stays ready. */
    Optional<Health.Problem> problem() {
        boolean ready = registered.isDone() || !shards.cached().isEmpty();
        // A mismatch also fails the ping, but is reported as a problem of its own.
        return failure.filter(_ -> !ready || config.mismatch().isEmpty())
                .map(reason -> ready
                        ? Health.Problem.warning(
                                "configUnreachable", "This router does not reach a config server primary: " + reason)
                        : Health.Problem.notReady(
                                "configUnreachable", "This router has not reached the config servers yet."));
    }
}
