package io.ostraka.server.control;

import io.ostraka.core.Allowed;
import io.ostraka.server.embedded.BroadcastRecording;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.UnaryOperator;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Runs one cluster for the JUnit extension. A request is a line of JSON, {@code {action, arguments: [string]}}. A reply
 * is {@code {results: [string]}}, {@code {badArgument: message}} or {@code {failure: message}}. The cluster stops with
 * the JVM, because test frameworks cache application contexts until then.
 */
@NullMarked
public final class ClusterController implements UnaryOperator<String> {
    private final Map<String, BroadcastRecording> recordings = new HashMap<>();
    private long lastRecording;
    private @Nullable EmbeddedCluster cluster;

    @Override
    public synchronized String apply(String line) {
        try {
            Document request = Document.parse(line);
            return new Document("results", run(request.getString("action"), request.getList("arguments", String.class)))
                    .toJson();
        } catch (IllegalArgumentException e) {
            return new Document("badArgument", e.getMessage()).toJson();
        } catch (RuntimeException e) {
            return new Document("failure", Objects.toString(e.getMessage(), e.toString())).toJson();
        }
    }

    private List<String> run(String action, List<String> arguments) {
        return switch (action) {
            case "start" -> List.of(start(Integer.parseInt(arguments.get(0)), Integer.parseInt(arguments.get(1))));
            case "primary" -> List.of(cluster().faults().primary(arguments.getFirst()));
            case "stepDown" -> List.of(cluster().faults().stepDown(arguments.getFirst()));
            case "startRecording" -> List.of(startRecording(arguments.get(0), arguments.get(1)));
            case "stopRecording" -> stopRecording(arguments.getFirst());
            default -> {
                changeFaults(action, arguments);
                yield List.of();
            }
        };
    }

    private void changeFaults(String action, List<String> targets) {
        switch (action) {
            case "stop" -> cluster().faults().stop(targets.getFirst());
            case "restart" -> cluster().faults().restart(targets.getFirst());
            case "partition" -> cluster().faults().partition(targets.toArray(String[]::new));
            case "heal" -> cluster().faults().heal();
            default ->
                throw new IllegalStateException(
                        "Unknown action '" + action + "'. Use the same version of the server and ostraka-junit.");
        }
    }

    @Allowed("the temporary data must be deleted when the JVM exits")
    private String start(int shards, int members) {
        // Pending orphans would keep a test from moving a chunk back.
        EmbeddedCluster started = EmbeddedCluster.start(
                ClusterSettings.DEFAULT.withShards(shards).withMembers(members).withOrphanDelay(Duration.ZERO));
        Runtime.getRuntime().addShutdownHook(new Thread(started::close, "ostraka-stop"));
        cluster = started;
        return started.connectionString();
    }

    private String startRecording(String ownDatabase, String ignoredPrefix) {
        String id = Long.toString(++lastRecording);
        recordings.put(
                id, cluster().recordBroadcasts(name -> name.equals(ownDatabase) || !name.startsWith(ignoredPrefix)));
        return id;
    }

    private List<String> stopRecording(String id) {
        try (BroadcastRecording recording = Objects.requireNonNull(recordings.remove(id), "Unknown recording.")) {
            return recording.broadcasts().stream().map(Object::toString).toList();
        }
    }

    private EmbeddedCluster cluster() {
        return Objects.requireNonNull(cluster, "The cluster has not been started.");
    }
}
