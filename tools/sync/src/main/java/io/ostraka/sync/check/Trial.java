package io.ostraka.sync.check;

import static io.ostraka.sync.client.Bsons.doc;
import static io.ostraka.sync.client.Bsons.text;

import com.mongodb.MongoException;
import com.mongodb.client.MongoClients;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import io.ostraka.sync.catalog.Definition;
import io.ostraka.sync.catalog.SchemaWriter;
import io.ostraka.sync.client.Endpoint;
import io.ostraka.sync.client.Failures;
import org.jspecify.annotations.NullMarked;

/** An empty, temporary Ostraka cluster in this process, on which the application's commands can do no harm. */
@NullMarked
public final class Trial implements AutoCloseable {
    private final EmbeddedCluster cluster;
    private final Endpoint endpoint;
    private final Findings findings;

    /** Listens on loopback from {@code port}, or on free ports for 0. */
    public Trial(int port, Findings findings) {
        this.findings = findings;
        cluster = EmbeddedCluster.start(ClusterSettings.DEFAULT.withShards(1).withPort(port));
        try {
            endpoint = new Endpoint("trial cluster", _ -> MongoClients.create(cluster.connectionString()));
        } catch (RuntimeException e) {
            cluster.close();
            throw e;
        }
    }

    public void create(Definition wanted) {
        SchemaWriter schema = new SchemaWriter(endpoint, () -> {});
        try {
            wanted.zoneNames()
                    .forEach(zone -> endpoint.admin(
                            doc("addShardToZone", text(endpoint.shards().getFirst(), "_id"), "zone", zone)));
            schema.create(wanted);
            schema.alter(schema.compare(wanted));
        } catch (MongoException e) {
            findings.warning("Commands on " + wanted.namespace() + " are checked without its definition: "
                    + Failures.describe(e));
        }
    }

    /** Returns a check that runs commands against the collections created so far. */
    public CommandCheck commands() {
        return new CommandCheck(endpoint, findings);
    }

    @Override
    public void close() {
        endpoint.close();
        cluster.close();
    }
}
