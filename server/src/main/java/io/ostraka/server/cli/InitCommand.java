package io.ostraka.server.cli;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import io.ostraka.server.host.ClusterInit;
import io.ostraka.server.log.ServerLog;
import io.ostraka.server.options.InitOptions;
import io.ostraka.sharding.hosts.HostReport;
import io.ostraka.wire.client.ClusterClient;
import java.time.Duration;
import java.util.List;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** {@code ostraka init}: creates a cluster, and waits until the hosts that are running have formed it. */
@NullMarked
final class InitCommand {
    private static final long START_MILLIS = 30_000;
    private static final long REQUEST_MILLIS = 60_000;
    private static final long SETTLE_MILLIS = 120_000;
    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

    private final ClusterClient client;
    private final InitOptions options;

    InitCommand(ClusterClient client, InitOptions options) {
        this.client = client;
        this.options = options;
    }

    static ExitCode run(Console console, List<String> arguments) {
        if (arguments.contains("--help") || arguments.contains("-h")) {
            console.out().print(InitOptions.HELP);
            return ExitCode.CLEAN;
        }
        InitOptions options = InitOptions.parse(arguments);
        try (ServerLog _ = ServerLog.quiet(console.err());
                ClusterClient client = AdminCommand.connect(options.security())) {
            BsonDocument cluster = new InitCommand(client, options).run();
            List<String> hosts = cluster.getArray("hosts").stream()
                    .map(host -> host.asDocument().getString("host").getValue())
                    .toList();
            console.out().println("Created a cluster. Hosts: " + hosts.size() + ". Shards: " + shards(cluster) + ".");
            cluster.getArray("problems", new BsonArray()).stream()
                    .map(BsonValue::asDocument)
                    .forEach(problem -> console.out()
                            .println(problem.getString("title").getValue() + ". "
                                    + problem.getString("detail").getValue()));
            if (!isSettled(cluster)) {
                console.out()
                        .println("It is still placing members. db.adminCommand({listHosts: 1}) shows the progress.");
            }
            console.out()
                    .println("Connect to mongodb://" + (options.rootPassword().isPresent() ? "root@" : "")
                            + String.join(",", hosts)
                            + (options.security().tls().isPresent() ? "/?tls=true" : "/"));
            return ExitCode.CLEAN;
        }
    }

    /** Returns the reply of {@code listHosts}. */
    BsonDocument run() {
        awaitHost();
        BsonDocument command = new BsonDocument(ClusterInit.COMMAND, new BsonInt32(1));
        options.rootPassword().ifPresent(password -> command.append(ClusterInit.PASSWORD, new BsonString(password)));
        int expected = call(command).getInt32(ClusterInit.JOINING).getValue();
        Deadline deadline = Deadline.in(Clock.SYSTEM, SETTLE_MILLIS);
        while (true) {
            try {
                BsonDocument cluster = call(new BsonDocument("listHosts", new BsonInt32(1)));
                if (deadline.hasPassed()
                        || (isSettled(cluster) && cluster.getArray("hosts").size() >= expected)) {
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

    /** A script runs init right after starting the hosts. */
    private void awaitHost() {
        Deadline deadline = Deadline.in(Clock.SYSTEM, START_MILLIS);
        while (true) {
            try {
                var _ = call(new BsonDocument(HostReport.IDENTIFY, new BsonInt32(1)));
                return;
            } catch (CommandException e) {
                if (e.code() == ErrorCode.COMMAND_NOT_FOUND) {
                    throw e.withMessage(
                            options.host() + " is not a host. Name the --port of a process of 'ostraka start'.");
                }
                if (!ClusterClient.wasRefused(e) || deadline.hasPassed()) {
                    throw e.withMessage("Cannot reach the host " + options.host() + ": " + e.getMessage()
                            + ". It must be running, with the same key and TLS settings as init.");
                }
            }
            Clock.SYSTEM.pause(POLL_INTERVAL.toNanos());
        }
    }

    private static boolean isSettled(BsonDocument cluster) {
        return BsonBoolean.TRUE.equals(cluster.get("settled"));
    }

    private static long shards(BsonDocument cluster) {
        return Math.max(0, cluster.getArray("replicaSets").size() - 1);
    }

    private BsonDocument call(BsonDocument command) {
        Operation operation =
                Operation.ofProcess(command.getFirstKey(), "admin", Deadline.in(Clock.SYSTEM, REQUEST_MILLIS));
        return client.run(options.host(), "admin", RawDocument.of(command), operation)
                .toBson();
    }
}
