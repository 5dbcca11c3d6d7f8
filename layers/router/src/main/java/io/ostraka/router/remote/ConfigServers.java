package io.ostraka.router.remote;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Operation;
import io.ostraka.wire.client.ClusterClient;
import io.ostraka.wire.message.ClusterProtocol;
import io.ostraka.wire.replicaset.ConfigRequests;
import io.ostraka.wire.replicaset.ReplicaSetClient;
import java.util.Map;
import org.bson.BsonDocument;

/** The config servers, as a router asks them. */
public final class ConfigServers {

    private final ReplicaSetClient set;

    /** @param connectionString as {@code --configdb} names it */
    public ConfigServers(ClusterClient client, String connectionString) {
        String name = connectionString.substring(0, Math.max(0, connectionString.indexOf('/')));
        this.set =
                new ReplicaSetClient(client.restrictedTo(ClusterProtocol.CONFIG_SET_PREFIX + name), connectionString);
    }

    public ReplicaSetClient set() {
        return set;
    }

    /**
     * Asks something that may be asked twice, and waits a bounded time: others may wait for the same answer.
     *
     * @throws CommandException 56846 ConfigServerUnreachable if none comes in that time, or what the servers answer
     */
    public BsonDocument ask(BsonDocument command, Operation operation) {
        return ConfigRequests.withTimeout(
                operation,
                deadline -> run(
                                "admin",
                                RawDocument.of(command),
                                true,
                                Operation.ofProcess(command.getFirstKey(), "admin", deadline))
                        .toBson());
    }

    /** Orders something: sent again only where the servers said they did nothing. */
    public BsonDocument order(BsonDocument command, Operation operation) {
        return run("admin", RawDocument.of(command), false, operation).toBson();
    }

    public RawDocument run(String database, RawDocument command, boolean repeatable, Operation operation) {
        return set.run(database, command, Map.of(), repeatable, operation);
    }
}
