package io.ostraka.acceptance.spec;

import com.mongodb.MongoCommandException;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.Aggregates;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.ReplaceOptions;
import com.mongodb.client.model.Sorts;
import io.ostraka.core.error.ErrorCode;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonNull;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.bson.json.JsonMode;
import org.bson.json.JsonWriterSettings;

/**
 * A line of a table.
 *
 * @param input what stands before the arrow, its parts between bars
 * @param expected {@code fails} and a code name, or the answer as {@link #text} writes it
 */
record SpecRow(Kind kind, List<BsonValue> input, String expected) {
    private static final JsonWriterSettings WITH_TYPES =
            JsonWriterSettings.builder().outputMode(JsonMode.EXTENDED).build();
    private static final String MISSING = "missing";

    /** The words of pages that tables begin with. */
    enum Kind {
        values,
        shows,
        finds,
        changes,
        upserts,
        groups,
        windows,
        pipelines
    }

    static SpecRow read(Kind kind, String line) {
        int arrow = line.lastIndexOf(" -> ");
        String expected = line.substring(arrow + 4).strip();
        return new SpecRow(
                kind,
                Arrays.stream(line.substring(0, arrow).split(" \\| "))
                        .map(SpecRow::value)
                        .toList(),
                expected.startsWith("fails ") || expected.equals(MISSING) ? expected : text(value(expected)));
    }

    /** What is wrong with the answer of a collection, if anything. */
    Optional<String> wrong(MongoDatabase database, String collection) {
        String found;
        try {
            found = switch (kind) {
                case values -> value(database.getCollection(collection, BsonDocument.class));
                case shows -> text(projected(database.getCollection(collection, BsonDocument.class)));
                case finds -> text(ids(database.getCollection(collection, BsonDocument.class)));
                case changes -> text(changed(database));
                case upserts -> made(database, collection);
                case groups -> group(database.getCollection(collection, BsonDocument.class));
                case pipelines -> text(documents(database.getCollection(collection, BsonDocument.class)));
                case windows -> text(windows(database.getCollection(collection, BsonDocument.class)));
            };
        } catch (MongoCommandException e) {
            found = "fails " + e.getErrorCodeName();
            if (!found.equals(expected)) {
                found += " (" + e.getErrorMessage() + ")";
            }
        }
        return found.equals(expected)
                ? Optional.empty()
                : Optional.of(text(new BsonArray(input)) + "\n  expected " + expected + "\n  and got  " + found);
    }

    private String value(MongoCollection<BsonDocument> collection) {
        return shown(collection
                .aggregate(List.of(
                        Aggregates.match(Filters.eq(1)),
                        Aggregates.project(new BsonDocument("_id", new BsonInt32(0)).append("v", input.getFirst()))))
                .first());
    }

    private static String shown(BsonDocument document) {
        return document != null && document.containsKey("v") ? text(document.get("v")) : MISSING;
    }

    private String group(MongoCollection<BsonDocument> collection) {
        BsonDocument group = new BsonDocument("_id", BsonNull.VALUE).append("v", input.getFirst());
        return shown(collection
                .aggregate(List.of(Aggregates.sort(Sorts.ascending("_id")), new BsonDocument("$group", group)))
                .first());
    }

    private BsonArray documents(MongoCollection<BsonDocument> collection) {
        List<BsonDocument> stages =
                input.getFirst().asArray().stream().map(BsonValue::asDocument).toList();
        return new BsonArray(collection.aggregate(stages).into(new ArrayList<>()));
    }

    private BsonArray windows(MongoCollection<BsonDocument> collection) {
        BsonDocument stage = new BsonDocument("sortBy", new BsonDocument("_id", new BsonInt32(1)))
                .append("output", new BsonDocument("v", input.getFirst()));
        if (input.size() > 1) {
            stage.putAll(input.get(1).asDocument());
        }
        BsonArray values = new BsonArray();
        collection
                .aggregate(
                        List.of(new BsonDocument("$setWindowFields", stage), Aggregates.sort(Sorts.ascending("_id"))))
                .forEach(document -> values.add(document.getOrDefault("v", new BsonString(MISSING))));
        return values;
    }

    private BsonDocument projected(MongoCollection<BsonDocument> collection) {
        BsonDocument filter = new BsonDocument("_id", new BsonInt32(1));
        if (input.size() > 1) {
            filter.putAll(input.get(1).asDocument());
        }
        return collection.find(filter).projection(input.getFirst().asDocument()).first();
    }

    private BsonArray ids(MongoCollection<BsonDocument> collection) {
        List<BsonValue> ids = new ArrayList<>();
        collection
                .find(input.getFirst().asDocument())
                .sort(Sorts.ascending("_id"))
                .forEach(document -> ids.add(document.get("_id")));
        return new BsonArray(ids);
    }

    private BsonDocument changed(MongoDatabase database) {
        MongoCollection<BsonDocument> collection = database.getCollection("changed", BsonDocument.class);
        BsonDocument document = new BsonDocument("_id", new BsonInt32(1));
        document.putAll(input.getFirst().asDocument());
        collection.replaceOne(Filters.eq(1), document, new ReplaceOptions().upsert(true));
        BsonDocument command = new BsonDocument("findAndModify", new BsonString("changed"))
                .append("query", new BsonDocument("_id", new BsonInt32(1)))
                .append("update", input.get(1))
                .append("new", BsonBoolean.TRUE);
        if (input.size() > 2) {
            command.putAll(input.get(2).asDocument());
        }
        BsonDocument changed = database.runCommand(command, BsonDocument.class).getDocument("value");
        changed.remove("_id");
        return changed;
    }

    private String made(MongoDatabase database, String name) {
        MongoCollection<BsonDocument> collection = database.getCollection(name, BsonDocument.class);
        collection.deleteMany(new BsonDocument());
        BsonDocument statement =
                new BsonDocument("q", input.get(0)).append("u", input.get(1)).append("upsert", BsonBoolean.TRUE);
        if (input.size() > 2) {
            statement.putAll(input.get(2).asDocument());
        }
        BsonDocument reply = database.runCommand(
                new BsonDocument("update", new BsonString(name)).append("updates", new BsonArray(List.of(statement))),
                BsonDocument.class);
        BsonDocument made = collection.find().first();
        if (made == null) {
            int code = reply.getArray("writeErrors")
                    .getFirst()
                    .asDocument()
                    .getNumber("code")
                    .intValue();
            return "fails " + ErrorCode.of(code).map(ErrorCode::codeName).orElse("Location" + code);
        }
        if (made.get("_id").isObjectId()) {
            made.remove("_id");
        }
        return text(made);
    }

    private static BsonValue value(String text) {
        return BsonDocument.parse("{ v: " + text + " }").get("v");
    }

    private static String text(BsonValue value) {
        return new BsonDocument("v", value).toJson(WITH_TYPES);
    }
}
