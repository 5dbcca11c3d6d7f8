package io.ostraka.bench.compare;

import com.mongodb.ClientSessionOptions;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoDatabase;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.RawBsonDocument;
import org.bson.codecs.BsonDocumentCodec;
import org.jspecify.annotations.NullMarked;

/** Runs the steps of cases on one deployment. Not thread-safe. */
@NullMarked
final class CaseClient implements AutoCloseable {
    private static final Pattern ARGUMENT = Pattern.compile("\"([^\"]*)\"|\\S+");
    private static final Duration TIMEOUT = Duration.ofMinutes(10);

    private final Deployment on;
    private final Programs programs;
    private final ClientSession session;
    private final HttpClient http = HttpClient.newHttpClient();
    private Optional<EmbeddedCluster> target = Optional.empty();

    /** A step whose input is ready, so that its time is the server's and the driver's. It returns the replies. */
    interface Action {
        List<RawBsonDocument> run() throws IOException, InterruptedException;
    }

    CaseClient(Deployment on, Programs programs) {
        this.on = on;
        this.programs = programs;
        session = startSession(on.client());
    }

    private static ClientSession startSession(MongoClient client) {
        return client.startSession(
                ClientSessionOptions.builder().causallyConsistent(false).build());
    }

    Deployment deployment() {
        return on;
    }

    /** Returns the value of a placeholder that depends on the deployment. */
    String value(String placeholder) {
        return switch (placeholder) {
            case "uri" -> on.processes().uri();
            case "target" -> target.orElseThrow().connectionString();
            case "directory" -> on.processes().directory().resolve("scratch").toString();
            case "txn" -> "NumberLong(" + session.getServerSession().advanceTransactionNumber() + ")";
            case "sameTxn" -> "NumberLong(" + session.getServerSession().getTransactionNumber() + ")";
            case "seconds" -> Integer.toString(session.getOperationTime().getTime());
            case "increment" -> Integer.toString(session.getOperationTime().getInc());
            default -> throw new IllegalArgumentException("Unknown placeholder @" + placeholder);
        };
    }

    Action prepare(String step) {
        String rest = step.substring(step.indexOf(' ') + 1);
        return switch (step.substring(0, step.indexOf(' '))) {
            case "run" -> () -> run(rest, Optional.empty());
            case "follow" -> {
                int end = rest.lastIndexOf(" until ");
                yield () -> run(rest.substring(0, end), Optional.of(rest.substring(end + " until ".length())));
            }
            case "start" ->
                () -> {
                    target = Optional.of(EmbeddedCluster.start(ClusterSettings.DEFAULT.withInMemory(false)));
                    return List.of();
                };
            case "stop" ->
                () -> {
                    target.ifPresent(EmbeddedCluster::close);
                    target = Optional.empty();
                    return List.of();
                };
            case "get" -> () -> get(rest);
            case "sharded" -> on.sharded() ? prepare(rest) : List::of;
            case "connect" -> {
                Command command = Command.parse(rest);
                yield () -> {
                    try (MongoClient client = MongoClients.create(on.processes().uri());
                            ClientSession own = startSession(client)) {
                        return command.send(client, own, Long.MAX_VALUE);
                    }
                };
            }
            case "take" -> {
                String[] parts = rest.split(" ", 2);
                Command command = Command.parse(parts[1]);
                yield () -> command.send(on.client(), session, Long.parseLong(parts[0]));
            }
            case "until" -> {
                Command command = Command.parse(rest);
                yield () -> repeatUntilFound(command);
            }
            default -> {
                Command command = Command.parse(step);
                yield () -> command.send(on.client(), session, Long.MAX_VALUE);
            }
        };
    }

    private List<RawBsonDocument> repeatUntilFound(Command command) throws InterruptedException {
        for (long start = System.nanoTime(); System.nanoTime() - start < TIMEOUT.toNanos(); Thread.sleep(20)) {
            if (!Answers.results(command.send(on.client(), session, 1).getFirst())
                    .isEmpty()) {
                return List.of();
            }
        }
        throw new IllegalStateException("Nothing was found in time by " + command.body);
    }

    /** Runs a program to its end, or until it prints the given text. */
    private List<RawBsonDocument> run(String line, Optional<String> until) throws IOException, InterruptedException {
        List<String> words = ARGUMENT.matcher(line)
                .results()
                .map(word -> word.group(word.group(1) == null ? 0 : 1))
                .toList();
        Path log = on.processes().directory().resolve("programs.log");
        Files.deleteIfExists(log);
        Process process = new ProcessBuilder(
                        programs.command(words, on.processes().installation()))
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
                .start();
        try {
            long start = System.nanoTime();
            while (until.isPresent()
                    && System.nanoTime() - start < TIMEOUT.toNanos()
                    && !process.waitFor(Duration.ofMillis(20))) {
                if (Files.readString(log).contains(until.get())) {
                    return List.of();
                }
            }
            if (until.isPresent() || !process.waitFor(TIMEOUT) || process.exitValue() != 0) {
                throw new IllegalStateException(words.getFirst() + " failed; see " + log);
            }
        } finally {
            process.destroyForcibly();
        }
        return List.of();
    }

    private List<RawBsonDocument> get(String path) throws IOException, InterruptedException {
        HttpResponse<String> response = http.send(
                HttpRequest.newBuilder(on.processes().console().resolve(path))
                        .timeout(TIMEOUT)
                        .build(),
                HttpResponse.BodyHandlers.ofString());
        if (response.statusCode() != 200) {
            throw new IllegalStateException("GET " + path + " failed: " + response.body());
        }
        return List.of();
    }

    @Override
    public void close() {
        target.ifPresent(EmbeddedCluster::close);
        session.close();
        http.close();
    }

    private record Command(String database, RawBsonDocument body) {
        static Command parse(String json) {
            BsonDocument body = BsonDocument.parse(json);
            String database = body.remove("$db") instanceof BsonString name ? name.getValue() : "bench";
            return new Command(database, new RawBsonDocument(body, new BsonDocumentCodec()));
        }

        /** Reads the cursor to its end, or closes it after {@code enough} results. */
        List<RawBsonDocument> send(MongoClient client, ClientSession session, long enough) {
            MongoDatabase target = client.getDatabase(database);
            RawBsonDocument reply = target.runCommand(session, body, RawBsonDocument.class);
            if (reply.containsKey("writeErrors")) {
                throw new IllegalStateException(
                        reply.getArray("writeErrors").getFirst().toString());
            }
            List<RawBsonDocument> replies = new ArrayList<>(List.of(reply));
            long received = 0;
            long start = System.nanoTime();
            while (replies.getLast().get("cursor") instanceof BsonDocument cursor
                    && cursor.getNumber("id").longValue() != 0) {
                if (System.nanoTime() - start > TIMEOUT.toNanos()) {
                    throw new IllegalStateException("The cursor did not end in time");
                }
                BsonString collection =
                        new BsonString(cursor.getString("ns").getValue().split("\\.", 2)[1]);
                received += enough == Long.MAX_VALUE
                        ? 0
                        : Answers.results(replies.getLast()).size();
                BsonDocument next = received < enough
                        ? new BsonDocument("getMore", cursor.get("id")).append("collection", collection)
                        : new BsonDocument("killCursors", collection)
                                .append("cursors", new BsonArray(List.of(cursor.get("id"))));
                replies.add(target.runCommand(session, next, RawBsonDocument.class));
            }
            return replies;
        }
    }
}
