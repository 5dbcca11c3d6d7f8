package io.ostraka.junit;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Controls a cluster in this JVM or a child process. It exchanges only text, because the server's classes need Java 25. */
@NullMarked
final class ClusterHandle {
    private static final int SERVER_JAVA_VERSION = 25;
    private static final String CONTROLLER = "io.ostraka.server.control.ClusterController";
    private static final String USE_ARCHIVE =
            "Unpack an Ostraka archive and set OSTRAKA_HOME or the system property ostraka.home to its directory";
    private static final Map<List<Integer>, ClusterHandle> SHARED = new HashMap<>();

    private final UnaryOperator<String> controller;
    private final String uri;
    private @Nullable MongoClient client;

    ClusterHandle(UnaryOperator<String> controller, int shards, int members) {
        this.controller = controller;
        uri = call("start", Integer.toString(shards), Integer.toString(members)).get(0);
    }

    static synchronized ClusterHandle shared(OstrakaTest settings) {
        return SHARED.computeIfAbsent(List.of(settings.shards(), settings.members()), key -> start(settings));
    }

    private static ClusterHandle start(OstrakaTest settings) {
        String home = System.getProperty("ostraka.home", System.getenv("OSTRAKA_HOME"));
        if (home == null || home.isBlank()) {
            return new ClusterHandle(loadController(), settings.shards(), settings.members());
        }
        ServerProcess process = new ServerProcess(Path.of(home));
        try {
            return new ClusterHandle(process, settings.shards(), settings.members());
        } catch (RuntimeException e) {
            process.close();
            throw e;
        }
    }

    @SuppressWarnings("unchecked")
    private static UnaryOperator<String> loadController() {
        int version = Runtime.version().feature();
        if (version < SERVER_JAVA_VERSION) {
            throw new IllegalStateException(
                    "On Java " + version + ", Ostraka runs as a child process. " + USE_ARCHIVE + ".");
        }
        try {
            return Class.forName(CONTROLLER)
                    .asSubclass(UnaryOperator.class)
                    .getConstructor()
                    .newInstance();
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(
                    "No Ostraka server was found. " + USE_ARCHIVE
                            + ", or add the test dependency io.ostraka:ostraka-server.",
                    e);
        }
    }

    /** Returns the client that cleans up after tests. */
    synchronized MongoClient client() {
        if (client == null) {
            client = MongoClients.create(uri);
        }
        return client;
    }

    String uri() {
        return uri;
    }

    List<String> call(String action, String... arguments) {
        if (Arrays.asList(arguments).contains(null)) {
            throw new NullPointerException("The target of " + action + " must not be null.");
        }
        Document reply = Document.parse(controller.apply(new Document("action", action)
                .append("arguments", List.of(arguments))
                .toJson()));
        if (reply.containsKey("badArgument")) {
            throw new IllegalArgumentException(reply.getString("badArgument"));
        }
        if (reply.containsKey("failure")) {
            throw new IllegalStateException(reply.getString("failure"));
        }
        return reply.getList("results", String.class);
    }
}
