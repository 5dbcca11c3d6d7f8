package io.ostraka.acceptance.support;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.ostraka.core.memory.MemoryPool;
import io.ostraka.core.memory.MemoryUse;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.bson.Document;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/**
 * A cluster of three shards and two routers that all tests of the run share, with chunks of 1 MB. A test takes a
 * database of its own. Parameters of type {@link SharedCluster} are resolved by this.
 */
public final class SharedCluster implements ParameterResolver {
    private static final ExtensionContext.Namespace STORE = ExtensionContext.Namespace.create(SharedCluster.class);

    private EmbeddedCluster cluster;
    private MongoClient client;

    /** For JUnit. */
    public SharedCluster() {}

    private SharedCluster(EmbeddedCluster cluster) {
        this.cluster = cluster;
        this.client = MongoClients.create(cluster.connectionString(0));
    }

    public EmbeddedCluster cluster() {
        return cluster;
    }

    /** A client of the first router. */
    public MongoClient client() {
        return client;
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        return parameter.getParameter().getType() == SharedCluster.class;
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        return context.getRoot()
                .getStore(STORE)
                .getOrComputeIfAbsent(SharedCluster.class, ignored -> new Held(start()), Held.class)
                .shared;
    }

    private static SharedCluster start() {
        SharedCluster shared = new SharedCluster(EmbeddedCluster.start(ClusterSettings.DEFAULT
                .withRouters(2)
                .withChunkMegabytes(1)
                .withBalancerIdle(Duration.ofMillis(500))
                .withOrphanDelay(Duration.ofSeconds(2))));
        new Admin(shared.client).disableBalanceByLoad();
        return shared;
    }

    /** What is wrong in the catalog, whatever tests have done. */
    private List<Document> inconsistencies() {
        return client.getDatabase("admin")
                .runCommand(Document.parse("{checkMetadataConsistency: 1, checkIndexes: true}"))
                .get("cursor", Document.class)
                .getList("firstBatch", Document.class);
    }

    /** Closed by JUnit when the run ends. */
    private record Held(SharedCluster shared) implements AutoCloseable {
        @Override
        public void close() {
            try {
                assertThat(shared.cluster.failures())
                        .as("members that stopped after a fatal error")
                        .isEmpty();
                assertThat(shared.inconsistencies())
                        .as("inconsistencies that the run has left")
                        .isEmpty();
            } finally {
                shared.client.close();
                shared.cluster.close();
            }
            try {
                Awaiting.await(() -> reservations().isEmpty());
            } catch (AssertionError e) {
                throw new AssertionError("The run has left memory reserved: " + reservations(), e);
            }
        }
    }

    /** Every server of this JVM has stopped, so whatever is still reserved has no owner. */
    private static List<String> reservations() {
        return Stream.of(MemoryUse.values())
                .filter(use -> MemoryPool.HEAP.reserved(use) != 0)
                .map(use -> use.label() + ": " + MemoryPool.HEAP.reserved(use))
                .toList();
    }
}
