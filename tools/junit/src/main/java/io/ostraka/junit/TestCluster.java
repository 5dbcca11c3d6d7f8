package io.ostraka.junit;

import com.mongodb.MongoCommandException;
import com.mongodb.MongoNamespace;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.Filters;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.bson.Document;
import org.bson.conversions.Bson;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Assertions;
import org.junit.platform.commons.support.AnnotationSupport;

/**
 * One test's access to the shared cluster. Collection names refer to {@link #database()}.
 *
 * <p>The target of a fault is a replica set ({@code "shard0"}, {@code "config"}) or one of its members
 * ({@code "shard0/2"}). An unknown target throws {@link IllegalArgumentException}. Faults affect the whole cluster and
 * are healed after the test.
 */
@NullMarked
public final class TestCluster {
    private static final String DATABASE_PREFIX = "ostraka_test_";
    private static final AtomicInteger DATABASES = new AtomicInteger();

    /** Application code that may throw a checked exception. */
    @FunctionalInterface
    public interface Block<E extends Exception> {
        /** Runs the code. */
        void run() throws E;
    }

    private final ClusterHandle cluster;
    private final boolean temporary;
    private final String name;
    private final MongoClient client;
    private volatile boolean faulted;

    TestCluster(OstrakaTest settings) {
        temporary = settings.database().isEmpty();
        name = temporary ? DATABASE_PREFIX + DATABASES.incrementAndGet() : checkedDatabase(settings);
        cluster = ClusterHandle.shared(settings);
        client = MongoClients.create(uri());
    }

    private static String checkedDatabase(OstrakaTest settings) {
        String database = settings.database();
        if (!database.matches("[\\w-]{0,63}")
                || Set.of("admin", "config", "local").contains(database)) {
            throw new IllegalArgumentException("@OstrakaTest cannot use the database '" + database
                    + "'. Use up to 63 letters, digits, '_' and '-', and not admin, config or local.");
        }
        return database;
    }

    /**
     * Starts the cluster of a test class if necessary, for static setup such as Spring's {@code @DynamicPropertySource}.
     *
     * @return the connection string, which includes {@link OstrakaTest#database()}
     */
    public static String uriFor(Class<?> testClass) {
        OstrakaTest settings = AnnotationSupport.findAnnotation(testClass, OstrakaTest.class)
                .orElseThrow(() -> new IllegalArgumentException(testClass + " is not annotated with @OstrakaTest."));
        String database = checkedDatabase(settings);
        return ClusterHandle.shared(settings).uri() + database;
    }

    /** Returns the connection string of the test's database. */
    public String uri() {
        return cluster.uri() + name;
    }

    /** Returns a client that is closed after the test. */
    public MongoClient client() {
        return client;
    }

    /** Returns the test's database. */
    public MongoDatabase database() {
        return client.getDatabase(name);
    }

    /** Shards a collection on a key such as {@code Indexes.hashed("customerId")}, and returns it. Idempotent. */
    public MongoCollection<Document> shardCollection(String collection, Bson key) {
        runAdmin(command("shardCollection", collection).append("key", key));
        return database().getCollection(collection);
    }

    /** Splits a chunk so that a new one starts at the given shard key value. Idempotent. */
    public void splitAt(String collection, Bson keyValue) {
        try {
            runAdmin(command("split", collection).append("middle", keyValue));
        } catch (MongoCommandException e) {
            // CannotSplit means that the boundary exists. A fixed database keeps the chunks of earlier tests.
            if (!e.getErrorCodeName().equals("CannotSplit")) {
                throw e;
            }
        }
    }

    /** Moves the chunk that contains a shard key value, and waits until the donor has deleted its copy. */
    public void moveChunk(String collection, Bson keyValue, String toShard) {
        runAdmin(command("moveChunk", collection)
                .append("find", keyValue)
                .append("to", toShard)
                .append("_waitForDelete", true));
    }

    private Document command(String command, String collection) {
        return new Document(command, new MongoNamespace(name, collection).getFullName());
    }

    private void runAdmin(Document command) {
        client.getDatabase("admin").runCommand(command);
    }

    /**
     * Fails if any client sends a query that the shard key cannot target while the block runs, even if the collection
     * has only one chunk. The temporary databases of other tests are ignored.
     *
     * @throws IllegalStateException if the test's database has no sharded collection, so that the check would be vacuous
     */
    public <E extends Exception> void assertNoBroadcast(Block<E> block) throws E {
        List<String> found = broadcasts(block);
        if (!found.isEmpty()) {
            Assertions.fail("Expected no broadcast queries, but found:\n  " + String.join("\n  ", found));
        }
        Bson sharded = Filters.and(Filters.regex("_id", "^" + name + "\\."), Filters.ne("unsplittable", true));
        if (client.getDatabase("config")
                        .getCollection("collections")
                        .find(sharded)
                        .first()
                == null) {
            throw new IllegalStateException("The database '" + name
                    + "' has no sharded collection, so no query can be broadcast. Call shardCollection first.");
        }
    }

    /** Runs the block and describes its first 100 distinct broadcasts: command, collection, filter and reason. */
    public <E extends Exception> List<String> broadcasts(Block<E> block) throws E {
        Objects.requireNonNull(block, "block");
        String recording = cluster.call("startRecording", name, DATABASE_PREFIX).get(0);
        List<String> found;
        try {
            block.run();
        } finally {
            found = cluster.call("stopRecording", recording);
        }
        return List.copyOf(found);
    }

    /** Waits for the primary of a replica set and returns it as a target, such as {@code "shard0/2"}. */
    public String primary(String replicaSet) {
        return cluster.call("primary", replicaSet).get(0);
    }

    /** Makes another member the primary of a replica set, and returns that member as a target. */
    public String stepDown(String replicaSet) {
        return cluster.call("stepDown", replicaSet).get(0);
    }

    /** Stops the target and keeps its data. A primary does not hand over first. */
    public void stop(String target) {
        inject("stop", target);
    }

    /** Stops the target if it is running, and starts it again. Does not wait for an election. */
    public void restart(String target) {
        inject("restart", target);
    }

    /** Disconnects the targets from the router and all other members. They still reach each other. */
    public void partition(String... targets) {
        inject("partition", targets);
    }

    private void inject(String fault, String... targets) {
        faulted = true;
        cluster.call(fault, targets);
    }

    /** Ends all partitions, starts all stopped members and waits until every replica set has a primary. */
    public void heal() {
        cluster.call("heal");
        faulted = false;
    }

    void beforeTest() {
        if (temporary) {
            return;
        }
        for (Document collection : database().listCollections().filter(Filters.ne("type", "view"))) {
            if (!collection.getString("name").startsWith("system.")) {
                database().getCollection(collection.getString("name")).deleteMany(Filters.empty());
            }
        }
    }

    void afterTest() {
        try (client) {
            if (faulted) {
                heal();
            }
        }
        // The test may have closed its own client.
        if (temporary) {
            cluster.client().getDatabase(name).drop();
        }
    }
}
