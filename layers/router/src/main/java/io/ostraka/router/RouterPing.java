package io.ostraka.router;

import io.ostraka.command.admin.ProcessInfo;
import io.ostraka.command.request.cluster.RoutingRequests.RouterPingRequest;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.memory.RestartingLoop;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import io.ostraka.router.remote.ConfigServers;
import io.ostraka.router.remote.Shards;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tells the config servers every ten seconds that this router lives: its row in {@code config.mongos}. */
final class RouterPing implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RouterPing.class);
    private static final long EVERY_SECONDS = 10;
    /** Until they know of it: what an administrator changes is told to those they know. */
    private static final long FIRST_EVERY_SECONDS = 1;

    private static final long ANSWERS_MILLIS = 5_000;

    private final ConfigServers config;
    private final Shards shards;
    private final ProcessInfo process;
    private final Clock clock;
    private final long created;
    private final CompletableFuture<Void> closed = new CompletableFuture<>();
    private final CompletableFuture<Void> registered = new CompletableFuture<>();
    private final Thread thread;

    RouterPing(ConfigServers config, Shards shards, ProcessInfo process, Clock clock) {
        this.config = config;
        this.shards = shards;
        this.process = process;
        this.clock = clock;
        this.created = clock.wallMillis();
        this.thread = Thread.ofVirtual().name("router ping").start(new RestartingLoop(clock, this::run));
    }

    /** Done when the config servers have heard of this router. */
    CompletableFuture<Void> registered() {
        return registered;
    }

    private void run() {
        try {
            do {
                ping();
            } while (!clock.await(
                    closed, TimeUnit.SECONDS.toNanos(registered.isDone() ? EVERY_SECONDS : FIRST_EVERY_SECONDS)));
        } catch (InterruptedException ended) {
            Thread.currentThread().interrupt();
        }
    }

    private void ping() {
        try {
            BsonDocument row = new BsonDocument(
                            "up", new BsonInt64((clock.nanos() - process.startedNanos()) / 1_000_000_000))
                    .append("waiting", BsonBoolean.TRUE)
                    .append("mongoVersion", new BsonString(ProcessInfo.COMPATIBLE_VERSION))
                    .append("created", new BsonDateTime(created))
                    .append("advisoryHostFQDNs", new BsonArray());
            BsonDocument command = new RouterPingRequest(process.host(), row).toBson();
            BsonDocument reply =
                    config.ask(command, Operation.ofProcess("ping", "admin", Deadline.in(clock, ANSWERS_MILLIS)));
            LOG.trace("Registered with the config servers: {}", reply);
            boolean unused = registered.complete(null);
            // An idle router must follow membership changes while it can still reach a member it knows.
            Operation discovery = Operation.ofProcess("hello", "admin", Deadline.in(clock, ANSWERS_MILLIS));
            config.set().discover(discovery);
            shards.refreshIfLoaded(discovery);
        } catch (CommandException away) {
            LOG.debug("the config servers do not answer the ping", away);
        }
    }

    @Override
    public void close() {
        boolean unused = closed.complete(null);
        thread.interrupt();
        try {
            if (!thread.join(java.time.Duration.ofSeconds(2))) {
                LOG.debug("the last ping is still under way");
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
