package io.ostraka.acceptance.tenants;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.FindOneAndUpdateOptions;
import com.mongodb.client.model.Updates;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.bson.Document;

/** A tenant whose name is a marker, with documents in every kind of copy that a member keeps, beside a tenant that stays. */
public record MarkedTenant(MongoClient client) {
    public static final String MARKER = "q7zk2xw9jv4rb8ty";
    private static final String OTHER = "other";
    private static final List<String> COLLECTIONS = List.of("users", "notes", "readings");

    private MongoDatabase database() {
        return client.getDatabase("saas");
    }

    private MongoCollection<Document> collection(String name) {
        return database().getCollection(name);
    }

    public void write() {
        database().runCommand(Document.parse("{create: 'users', changeStreamPreAndPostImages: {enabled: true}}"));
        database()
                .runCommand(Document.parse("{create: 'readings', timeseries: {timeField: 't', metaField: 'sensor'}}"));
        collection("users").createIndex(new Document("email", 1));
        for (String tenant : List.of(MARKER, OTHER)) {
            collection("users")
                    .insertMany(IntStream.range(0, 50)
                            .mapToObj(i -> new Document("tenant", tenant).append("email", tenant + i))
                            .toList());
            collection("users")
                    .findOneAndUpdate(
                            Filters.eq("email", tenant + 1), Updates.set("seen", true), new FindOneAndUpdateOptions());
            collection("notes")
                    .insertMany(IntStream.range(0, 200)
                            .mapToObj(i -> new Document("tenant", i == 0 ? tenant : OTHER)
                                    .append("text", "note " + i + " " + (i == 0 ? tenant : ""))
                                    .append("likes", new Document(i == 0 ? tenant : OTHER, 1)))
                            .toList());
            collection("users")
                    .insertOne(
                            new Document("_id", tenant).append("tenant", tenant).append("large", "x".repeat(20_000)));
            collection("users").updateOne(Filters.eq("_id", tenant), Updates.set("n", 1));
        }
        // A value that is overwritten in a large document stays in the base image of its oplog entries.
        collection("users").updateOne(Filters.eq("_id", OTHER), Updates.set("friend", MARKER));
        collection("readings")
                .insertMany(IntStream.range(0, 1_000)
                        .mapToObj(i -> new Document("t", Instant.ofEpochMilli(i))
                                .append("sensor", 1)
                                .append("tenant", i % 100 == 0 ? MARKER : OTHER))
                        .toList());
        collection("dropped").insertOne(new Document("tenant", MARKER));
        database()
                .runCommand(
                        Document.parse(
                                "{createSearchIndexes: 'notes', indexes: [{name: 'default', definition: {mappings: {dynamic: false, fields: {text: {type: 'string'}, tenant: {type: 'token'}}}}}, {name: 'all', definition: {mappings: {dynamic: true}}}]}"));
        Awaiting.await(() -> collection("notes").listSearchIndexes().into(new ArrayList<>()).stream()
                .allMatch(index -> index.getBoolean("queryable")));
    }

    /** Returns a time after the deletion. */
    public Instant delete() {
        COLLECTIONS.forEach(name -> assertThat(collection(name)
                        .deleteMany(Filters.eq("tenant", MARKER))
                        .getDeletedCount())
                .isPositive());
        collection("users").updateOne(Filters.eq("_id", OTHER), Updates.unset("friend"));
        collection("dropped").drop();
        return Instant.now();
    }

    public void awaitErased(Instant deleted) {
        Admin admin = new Admin(client);
        AtomicReference<Document> last = new AtomicReference<>();
        try {
            Awaiting.await(Duration.ofMinutes(3), () -> {
                last.set(admin.run("{erasureStatus: 1}"));
                return last.get().get("erasedBefore") instanceof Date time
                        && time.toInstant().isAfter(deleted);
            });
        } catch (AssertionError late) {
            throw new AssertionError("The data was not erased: " + last.get(), late);
        }
    }

    public void checkOthersRemain() {
        assertThat(collection("users").countDocuments()).isEqualTo(51);
        assertThat(collection("readings").countDocuments()).isEqualTo(990);
        assertThat(collection("notes")
                        .aggregate(List.of(Document.parse("{$search: {text: {query: 'note', path: 'text'}}}"))))
                .hasSize(399);
    }
}
