package io.ostraka.server.cli;

import io.ostraka.server.host.InitClient;
import io.ostraka.server.log.ServerLog;
import io.ostraka.server.options.InitOptions;
import java.util.List;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** {@code ostraka init}. */
@NullMarked
final class InitCommand {
    private InitCommand() {}

    static ExitCode run(Console console, List<String> arguments) {
        if (arguments.contains("--help") || arguments.contains("-h")) {
            console.out().print(InitOptions.HELP);
            return ExitCode.CLEAN;
        }
        InitClient client = InitOptions.parse(arguments);
        BsonDocument cluster;
        try (ServerLog _ = ServerLog.quiet(console.err())) {
            cluster = client.run(console.err()::println);
        }
        List<String> hosts = cluster.getArray("hosts").stream()
                .map(host -> text(host, "host"))
                .toList();
        console.out()
                .println("Created a cluster. Hosts: " + hosts.size() + ". Shards: "
                        + Math.max(0, cluster.getArray("replicaSets").size() - 1) + ".");
        cluster.getArray("problems", new BsonArray())
                .forEach(problem -> console.out().println(text(problem, "title") + ". " + text(problem, "detail")));
        if (!InitClient.isSettled(cluster)) {
            console.out().println("It is still placing members. db.adminCommand({listHosts: 1}) shows the progress.");
        }
        console.out()
                .println("Connect to mongodb://" + (client.rootPassword().isPresent() ? "root@" : "")
                        + String.join(",", hosts) + (client.security().tls().isPresent() ? "/?tls=true" : "/"));
        return ExitCode.CLEAN;
    }

    private static String text(BsonValue document, String field) {
        return document.asDocument().getString(field).getValue();
    }
}
