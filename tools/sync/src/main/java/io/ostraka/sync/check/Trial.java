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

/** Tries definitions on an empty, temporary Ostraka cluster in this process, so that no second list of limits exists. */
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
            endpoint = new Endpoint("trial cluster", MongoClients.create(cluster.connectionString()));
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
            schema.create(wanted.suspended());
            schema.alter(schema.compare(wanted));
            schema.compare(wanted)
                    .describe()
                    .forEach(difference -> findings.error(wanted.namespace() + " " + difference));
        } catch (MongoException e) {
            findings.error("Ostraka rejects " + wanted.namespace() + ": " + Failures.describe(e));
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
