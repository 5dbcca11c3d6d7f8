package io.ostraka.command.admin;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.spec.DiagnosticSpecs;
import io.ostraka.core.bson.Counts;
import io.ostraka.core.operation.Operation;
import io.ostraka.wire.client.ClusterClient;
import java.util.Map;
import java.util.function.Function;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;

/**
 * Implements {@code connPoolStats}.
 *
 * <pre>
 * { connPoolStats: 1 }  →  { numClientConnections, numAScopedConnections, totalInUse, totalAvailable, totalLeased, totalCreated,
 *     totalRefreshing, totalWasNeverUsed, replicaSetMatchingStrategy, acquisitionWaitTimes, pools: { Cluster: { …, host: {…} } },
 *     hosts: { host: { inUse, available, leased, created, refreshing, wasNeverUsed } }, replicaSets: { name: { hosts: […] } } }
 * </pre>
 *
 * There is one pool of multiplexed connections. A connection is in use while it has outstanding requests.
 */
public final class ConnPoolStatsCommand {
    /** The name under which the single pool is reported. */
    private static final String POOL = "Cluster";

    private ConnPoolStatsCommand() {}

    /** Creates the command; {@code replicaSets} describes the known replica sets by name. */
    public static Command<?> of(ClusterClient client, Function<Operation, BsonDocument> replicaSets) {
        return DiagnosticSpecs.CONN_POOL_STATS.handle((_, operation) -> stats(client, replicaSets.apply(operation)));
    }

    private static BsonDocument stats(ClusterClient client, BsonDocument replicaSets) {
        Map<String, ClusterClient.Connections> all = client.connections();
        ClusterClient.Connections sum =
                all.values().stream().reduce(ClusterClient.Connections.NONE, ClusterClient.Connections::plus);
        BsonDocument waits = client.waitTimes().toBson();
        BsonDocument hosts = new BsonDocument();
        all.forEach((address, connections) -> hosts.append(address, shown("", connections)));
        BsonDocument pool = shown("pool", sum).append("acquisitionWaitTimes", waits);
        pool.putAll(hosts);
        BsonDocument reply = new BsonDocument("numClientConnections", new BsonInt32(sum.inUse() + sum.available()))
                .append("numAScopedConnections", new BsonInt32(0));
        reply.putAll(shown("total", sum));
        return reply.append("replicaSetMatchingStrategy", new BsonString("matchPrimaryNode"))
                .append("acquisitionWaitTimes", waits)
                .append("pools", new BsonDocument(POOL, pool))
                .append("hosts", hosts)
                .append("replicaSets", replicaSets);
    }

    /** Formats the counts. A prefix capitalizes the field names after it. */
    private static BsonDocument shown(String prefix, ClusterClient.Connections connections) {
        BsonDocument shown = new BsonDocument();
        shown.append(name(prefix, "inUse"), new BsonInt32(connections.inUse()));
        shown.append(name(prefix, "available"), new BsonInt32(connections.available()));
        shown.append(name(prefix, "leased"), new BsonInt32(0));
        shown.append(name(prefix, "created"), Counts.of(connections.created()));
        shown.append(name(prefix, "refreshing"), new BsonInt32(connections.refreshing()));
        return shown.append(name(prefix, "wasNeverUsed"), new BsonInt32(0));
    }

    private static String name(String prefix, String field) {
        return prefix.isEmpty() ? field : prefix + Character.toUpperCase(field.charAt(0)) + field.substring(1);
    }
}
