package io.ostraka.acceptance.histories;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.MongoException;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Aggregates;
import com.mongodb.client.model.Filters;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.bson.BsonDocument;
import org.bson.Document;

/** Inserts into {@code d.watched} for two tenants, and checks that the stream of tenant 1 reports each of its documents once. */
public final class TenantEvents implements Workload {
    private final List<Integer> reported = new ArrayList<>();
    private BsonDocument token;

    private static MongoCollection<Document> collection(MongoClient client) {
        return client.getDatabase("d").getCollection("watched");
    }

    @Override
    public void prepare(MongoClient client) {
        client.getDatabase("admin").runCommand(Document.parse("{shardCollection: 'd.watched', key: {tenant: 1}}"));
        try (var stream = collection(client).watch().cursor()) {
            assertThat(stream.tryNext()).isNull();
            token = stream.getResumeToken();
        }
    }

    @Override
    public List<Worker> workers() {
        return List.of(this::insert, (client, goOn) -> {
            while (goOn.getAsBoolean()) {
                try {
                    watch(client, goOn);
                } catch (MongoException _) {
                    UnderFaults.afterRefusal();
                }
            }
        });
    }

    private void insert(MongoClient client, BooleanSupplier goOn) {
        for (int id = 0; goOn.getAsBoolean(); id++) {
            try {
                collection(client).insertOne(new Document("_id", id).append("tenant", id % 2));
            } catch (MongoException _) {
                UnderFaults.afterRefusal();
            }
        }
    }

    private void watch(MongoClient client, BooleanSupplier goOn) {
        try (var stream = collection(client)
                .watch(List.of(Aggregates.match(Filters.eq("documentKey.tenant", 1))))
                .resumeAfter(token)
                .cursor()) {
            while (goOn.getAsBoolean()) {
                for (var event = stream.tryNext();
                        event != null;
                        event = stream.available() > 0 ? stream.next() : null) {
                    reported.add(event.getDocumentKey().getInt32("_id").getValue());
                }
                token = stream.getResumeToken();
            }
        }
    }

    @Override
    public void check(MongoClient client, String about) {
        int last = -1;
        collection(client).insertOne(new Document("_id", last).append("tenant", 1));
        watch(client, () -> !reported.contains(last));
        List<Integer> stored = collection(client)
                .find(Filters.eq("tenant", 1))
                .map(document -> document.getInteger("_id"))
                .into(new ArrayList<>());
        assertThat(reported).as(about).hasSizeGreaterThan(1).containsExactlyInAnyOrderElementsOf(stored);
    }

    @Override
    public String summary() {
        return reported.size() + " events of one tenant";
    }
}
