package io.ostraka.acceptance.spec;

import com.mongodb.MongoCommandException;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoDatabase;
import io.ostraka.acceptance.reference.RepeatedNames;
import io.ostraka.core.bson.ValueOrder;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.bson.RawBsonDocument;
import org.bson.json.JsonMode;
import org.bson.json.JsonWriterSettings;

/** Runs one page against one shape. */
final class SpecRun {
    private static final JsonWriterSettings TYPED =
            JsonWriterSettings.builder().outputMode(JsonMode.EXTENDED).build();

    private final SpecPage page;
    private final MongoClient client;
    private final boolean sharded;
    private final MongoDatabase database;
    private final BsonDocument shardingOptions = new BsonDocument();

    /** @param sharded whether collections are spread over shards by a hash of {@code _id} */
    SpecRun(SpecPage page, MongoClient client, boolean sharded) {
        this.page = page;
        this.client = client;
        this.sharded = sharded;
        database = client.getDatabase("spec_" + page.name().replaceAll("[^A-Za-z0-9]", "_"));
    }

    SpecRun withLayout(String layout) {
        shardingOptions.put("layout", new BsonString(layout));
        return this;
    }

    void run() {
        run(Set.of());
    }

    /** Runs every step, and ignores the results of those that start on the given lines. */
    void run(Set<Integer> ignoredLines) {
        List<String> wrong = new ArrayList<>();
        String collection = "";
        try {
            for (SpecPage.Step step : page.steps()) {
                String at = page.name() + ":" + step.line() + " ";
                Optional<String> failure = switch (step) {
                    case SpecPage.Given given -> {
                        prepare(given);
                        collection = given.collection();
                        yield Optional.empty();
                    }
                    case SpecPage.When onConfig
                    when onConfig.database().equals(Optional.of("config")) ->
                        check(new SpecPage.When(
                                onConfig.line(),
                                onConfig.database(),
                                here(onConfig.command()),
                                onConfig.expected(),
                                onConfig.pending()));
                    case SpecPage.When when -> check(when);
                    case SpecPage.Order(var line, var command, var expected) ->
                        check(new SpecPage.When(
                                line, Optional.of("admin"), here(command), here(expected), Optional.empty()));
                    case SpecPage.Row row ->
                        row.row().wrong(database, collection).map(reason -> at + reason);
                };
                if (!ignoredLines.contains(step.line())) {
                    failure.ifPresent(wrong::add);
                }
            }
        } finally {
            database.drop();
        }
        if (!wrong.isEmpty()) {
            throw new AssertionError(String.join("\n", wrong));
        }
    }

    private SpecPage.Expected here(SpecPage.Expected expected) {
        return expected instanceof SpecPage.Fields(var fields) ? new SpecPage.Fields(here(fields)) : expected;
    }

    /** With the name of this page's database for DB. */
    private BsonDocument here(BsonDocument written) {
        return BsonDocument.parse(written.toJson(TYPED).replaceAll("\"DB(?=[.\"])", "\"" + database.getName()));
    }

    private void prepare(SpecPage.Given given) {
        database.getCollection(given.collection()).drop();
        if (sharded) {
            String namespace = database.getName() + "." + given.collection();
            BsonDocument command = new BsonDocument("shardCollection", new BsonString(namespace))
                    .append("key", new BsonDocument("_id", new BsonString("hashed")));
            command.putAll(shardingOptions);
            client.getDatabase("admin").runCommand(command);
        } else {
            database.createCollection(given.collection());
        }
        if (!given.documents().isEmpty()) {
            database.getCollection(given.collection(), BsonDocument.class).insertMany(given.documents());
        }
    }

    private Optional<String> check(SpecPage.When when) {
        Optional<String> wrong = wrong(when);
        String at = page.name() + ":" + when.line() + " ";
        if (when.pending().isPresent()) {
            return wrong.isEmpty()
                    ? Optional.of(at + "passes: take 'pending " + when.pending().get() + "' away")
                    : Optional.empty();
        }
        return wrong.map(reason -> at + when.command().toJson() + "\n" + reason);
    }

    private Optional<String> wrong(SpecPage.When when) {
        Outcome outcome = outcome(when);
        return switch (when.expected()) {
            case SpecPage.Failure(var codeName) ->
                outcome.failure().filter(codeName::equals).isPresent()
                        ? Optional.empty()
                        : Optional.of("expected the error " + codeName + " and got " + outcome);
            case SpecPage.Fields(var fields) ->
                (outcome.failure().isEmpty() || namesError(fields)) && Likeness.has(outcome.reply(), fields)
                        ? Optional.empty()
                        : Optional.of("expected " + fields.toJson() + "\nin " + outcome);
            case SpecPage.Documents(var documents, var inOrder) -> {
                if (outcome.failure().isPresent() || !outcome.reply().containsKey("cursor")) {
                    yield Optional.of("expected documents and got " + outcome);
                }
                List<BsonDocument> found = all(outcome.reply().getDocument("cursor"), when.command());
                yield Likeness.of(documents, found, inOrder)
                        ? Optional.empty()
                        : Optional.of("expected " + new BsonArray(documents) + "\nand got " + new BsonArray(found));
            }
        };
    }

    /** Whether fields are of a reply that tells of an error. */
    private static boolean namesError(BsonDocument fields) {
        return fields.containsKey("writeErrors") || fields.containsKey("code");
    }

    /** @param failure the code name of the error, or of the first write error */
    private record Outcome(BsonDocument reply, Optional<String> failure) {}

    private Outcome outcome(SpecPage.When when) {
        try {
            MongoDatabase target = when.database().map(client::getDatabase).orElse(database);
            BsonDocument reply = target.runCommand(
                    new RawBsonDocument(
                            RepeatedNames.encode(when.command(), text -> text).toByteArray()),
                    BsonDocument.class);
            if (reply.get("writeErrors") instanceof BsonArray errors) {
                int code = errors.getFirst().asDocument().getNumber("code").intValue();
                String name = io.ostraka.core.error.ErrorCode.of(code)
                        .map(each -> each.codeName())
                        .orElse("Location" + code);
                return new Outcome(reply, Optional.of(name));
            }
            if (when.command().getFirstKey().equalsIgnoreCase("mapReduce") && reply.isArray("results")) {
                reply.getArray("results")
                        .sort(Comparator.comparing(row -> row.asDocument().get("_id"), ValueOrder.ORDER));
            }
            return new Outcome(reply, Optional.empty());
        } catch (MongoCommandException e) {
            return new Outcome(e.getResponse(), Optional.of(e.getErrorCodeName()));
        }
    }

    private List<BsonDocument> all(BsonDocument cursor, BsonDocument command) {
        List<BsonDocument> documents = documents(cursor.getArray("firstBatch"));
        BsonInt64 id = cursor.getInt64("id");
        String namespace = cursor.getString("ns").getValue();
        BsonValue collection = new BsonString(namespace.substring(namespace.indexOf('.') + 1));
        while (id.getValue() != 0) {
            BsonDocument more = new BsonDocument("getMore", id).append("collection", collection);
            if (command.containsKey("batchSize")) {
                more.append(
                        "batchSize",
                        new BsonInt32(Math.max(1, command.getNumber("batchSize").intValue())));
            }
            BsonDocument next = database.runCommand(more, BsonDocument.class).getDocument("cursor");
            documents.addAll(documents(next.getArray("nextBatch")));
            id = next.getInt64("id");
            if (command.containsKey("tailable") && next.getArray("nextBatch").isEmpty()) {
                break;
            }
        }
        return documents;
    }

    private static List<BsonDocument> documents(BsonArray batch) {
        List<BsonDocument> documents = new ArrayList<>();
        batch.forEach(each -> documents.add(each.asDocument()));
        return documents;
    }
}
