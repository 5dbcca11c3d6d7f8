package io.ostraka.bench.soak;

import com.mongodb.ErrorCategory;
import com.mongodb.MongoBulkWriteException;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.IndexOptions;
import com.mongodb.client.model.InsertManyOptions;
import io.ostraka.bench.cluster.ProcessCluster;
import io.ostraka.core.check.Check;
import java.util.Date;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** Inserts events with a rising shard key, which a TTL index deletes after five minutes. One thread inserts, and one checks. */
@NullMarked
final class EventLoad {
    private static final int BATCH = 20;
    private static final int EVENT_BYTES = 2_000;
    private static final long TTL_MINUTES = 5;

    private final MongoCollection<Document> events;

    /** All lower keys were acknowledged. */
    private volatile int acknowledged;

    private int checked;

    EventLoad(MongoClient client) {
        ProcessCluster.admin(client, "{shardCollection: 'soak.events', key: {_id: 1}}");
        // The live events would fit in one chunk of the default size, which would never split or migrate.
        ProcessCluster.admin(client, "{configureCollectionBalancing: 'soak.events', chunkSize: 8}");
        events = client.getDatabase("soak").getCollection("events");
        events.createIndex(new Document("at", 1), new IndexOptions().expireAfter(TTL_MINUTES, TimeUnit.MINUTES));
    }

    /** Inserts the next batch. After a failure, the next call sends the same keys again. */
    void insert(Random random) {
        int end = acknowledged + BATCH;
        try {
            events.insertMany(
                    IntStream.range(acknowledged, end)
                            .mapToObj(id -> event(id, random))
                            .toList(),
                    new InsertManyOptions().ordered(false));
        } catch (MongoBulkWriteException e) {
            if (e.getWriteConcernError() != null
                    || e.getWriteErrors().stream()
                            .anyMatch(error -> error.getCategory() != ErrorCategory.DUPLICATE_KEY)) {
                throw e;
            }
        }
        acknowledged = end;
    }

    @SuppressWarnings("JavaUtilDate") // The driver's type for BSON dates.
    private static Document event(int id, Random random) {
        byte[] payload = new byte[EVENT_BYTES];
        random.nextBytes(payload);
        return new Document("_id", id).append("at", new Date()).append("payload", payload);
    }

    int acknowledged() {
        return acknowledged;
    }

    /** Throws unless each event since the last check is stored once. Checks must be less than the TTL apart. */
    void check() {
        int end = acknowledged;
        Check.that(
                events.countDocuments(Filters.and(Filters.gte("_id", checked), Filters.lt("_id", end)))
                        == end - checked,
                "each acknowledged event is stored once");
        checked = end;
    }
}
