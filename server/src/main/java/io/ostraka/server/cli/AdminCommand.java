package io.ostraka.server.cli;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import io.ostraka.server.log.ServerLog;
import io.ostraka.server.options.OptionError;
import io.ostraka.server.options.ServerSettings;
import io.ostraka.wire.client.ClusterClient;
import java.util.List;
import java.util.Optional;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/**
 * Runs one command with a member's credentials, and prints the reply as JSON. The Helm chart's jobs use it, so that they need
 * neither a shell nor a password. It is not a public interface.
 */
@NullMarked
final class AdminCommand {
    private static final long TIMEOUT_MILLIS = 60_000;

    private AdminCommand() {}

    static ExitCode run(Console console, List<String> arguments) {
        if (arguments.size() != 2) {
            throw new OptionError(
                    "admin-command takes a member's configuration file and HOST:PORT, and reads a command from standard input.");
        }
        RawDocument command = RawDocument.of(BsonDocument.parse(console.readInput()));
        try (ServerLog _ = ServerLog.open(Optional.empty(), true, ServerLog.Rotation.RENAME, 0, console.err());
                ClusterClient client = connect(arguments.getFirst())) {
            Operation operation =
                    Operation.ofProcess("admin-command", "admin", Deadline.in(Clock.SYSTEM, TIMEOUT_MILLIS));
            RawDocument reply = client.run(arguments.get(1), "admin", command, operation);
            console.out().println(reply.toBson().toJson());
            return ExitCode.CLEAN;
        }
    }

    private static ClusterClient connect(String file) {
        return ServerSettings.parse("mongod", List.of("--config", file))
                .settings()
                .orElseThrow()
                .security()
                .load()
                .newClient();
    }
}
