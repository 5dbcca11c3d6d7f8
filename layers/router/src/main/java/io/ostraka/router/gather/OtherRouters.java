package io.ostraka.router.gather;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Operation;
import io.ostraka.wire.client.ClusterClient;
import io.ostraka.wire.transport.HostAddresses;
import java.util.List;
import java.util.concurrent.Callable;
import org.bson.BsonDocument;
import org.bson.BsonString;

/** The routers of a cluster as {@code config.mongos} names them, asked to look at the cluster's rules. Safe for many threads. */
public final class OtherRouters {
    /** Within which one answers that is there. */
    private static final long ANSWERS_MILLIS = 2_000;

    /** Routers say every ten seconds that they live: one that has not for so long, and where nobody listens, is gone. */
    private static final long SILENT_MILLIS = 60_000;

    private static final RawDocument LOOK =
            RawDocument.of(new BsonDocument("getClusterParameter", new BsonString("*")));

    private final ClusterServices services;
    private final ClusterClient client;

    public OtherRouters(ClusterServices services, ClusterClient client) {
        this.services = services;
        this.client = client;
    }

    /**
     * Has each router ask the config servers for the cluster's rules.
     *
     * @return whether all have; false where one does not answer, or may not be known
     * @throws CommandException where the config servers do not answer, and what ends the operation
     */
    boolean haveAllAsked(Operation operation) {
        List<BsonDocument> routers = services.ofConfig("mongos", operation);
        if (routers.stream().anyMatch(this::mayStandForSeveral)) {
            return false;
        }
        List<Callable<Boolean>> asked = routers.stream()
                .<Callable<Boolean>>map(router -> () -> hasAsked(router, operation))
                .toList();
        return asked.isEmpty() || !services.threads().all(asked).contains(false);
    }

    private boolean hasAsked(BsonDocument router, Operation operation) {
        Operation asking =
                operation.task("getClusterParameter", operation.deadline().atMost(ANSWERS_MILLIS));
        try {
            RawDocument unused = client.run(address(router), "admin", LOOK, asking);
            return true;
        } catch (CommandException failed) {
            operation.checkAlive();
            long silent =
                    services.clock().wallMillis() - router.getDateTime("ping").getValue();
            return silent > SILENT_MILLIS && ClusterClient.wasRefused(failed);
        }
    }

    private static String address(BsonDocument router) {
        return router.getString("_id").getValue();
    }

    /**
     * Whether routers of several machines may share a row, each known by an address that only its own machine reaches. Where the
     * config servers are reached by such addresses too, all is on one machine.
     */
    private boolean mayStandForSeveral(BsonDocument router) {
        return HostAddresses.isLoopback(address(router))
                && !services.config().set().hosts().stream().allMatch(HostAddresses::isLoopback);
    }
}
