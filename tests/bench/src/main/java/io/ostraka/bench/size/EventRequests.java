package io.ostraka.bench.size;

import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Accumulators;
import com.mongodb.client.model.Aggregates;
import com.mongodb.client.model.Sorts;
import com.mongodb.client.model.Updates;
import io.ostraka.bench.cluster.ProcessCluster;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** The requests of {@link HostsBench}, on events that are sharded by a hash of their tenant. Thread-safe. */
@NullMarked
final class EventRequests {
    enum Kind {
        FIND("A find by shard key and `_id`"),
        PAGE("A page of a tenant's newest events"),
        REPORT("A small report"),
        BROADCAST("A find on every shard"),
        INSERT("An insert"),
        UPDATE("An update"),
        TRANSACTION("A transaction of two updates");

        final String title;

        Kind(String title) {
            this.title = title;
        }
    }

    private static final int EVENTS = 20_000;
    private static final int PAGE_SIZE = 10;
    private static final List<Kind> MIX = List.of(Kind.INSERT, Kind.UPDATE, Kind.REPORT, Kind.FIND, Kind.FIND);

    private final MongoClient client;
    private final MongoCollection<BsonDocument> events;
    private final AtomicLong nextEvent = new AtomicLong(EVENTS);

    /** Creates and loads the collection. */
    EventRequests(MongoClient client) {
        this.client = client;
        events = client.getDatabase("bench").getCollection("events", BsonDocument.class);
        ProcessCluster.admin(client, "{shardCollection: 'bench.events', key: {tenant: 'hashed'}}");
        Events.createIndexes(events);
        Events.load(events, 0, EVENTS);
    }

    /** Sends a request of the mix. Two fifths are finds, and a fifth each are reports, inserts and updates. */
    void sendMixed(SplittableRandom random) {
        send(MIX.get(random.nextInt(MIX.size())), random);
    }

    void send(Kind kind, SplittableRandom random) {
        long number = random.nextInt(EVENTS);
        switch (kind) {
            case FIND -> Events.find(events, number);
            case PAGE ->
                events.find(tenantOf(number))
                        .sort(Sorts.descending("_id"))
                        .limit(PAGE_SIZE)
                        .forEach(_ -> {});
            case REPORT ->
                events.aggregate(List.of(
                                Aggregates.match(tenantOf(number)),
                                Aggregates.group("$status", Accumulators.sum("views", "$views"))))
                        .forEach(_ -> {});
            case BROADCAST ->
                events.find(new BsonDocument("at", Events.event(number).get("at")))
                        .forEach(_ -> {});
            case INSERT -> events.insertOne(Events.event(nextEvent.getAndIncrement()));
            case UPDATE -> Events.update(events, number);
            case TRANSACTION -> updateBoth(number, random.nextInt(EVENTS));
        }
    }

    private static BsonDocument tenantOf(long number) {
        return new BsonDocument("tenant", Events.key(number).get("tenant"));
    }

    private void updateBoth(long first, long second) {
        try (ClientSession session = client.startSession()) {
            session.withTransaction(() -> {
                events.updateOne(session, Events.key(first), Updates.inc("views", 1));
                return events.updateOne(session, Events.key(second), Updates.inc("views", 1));
            });
        }
    }
}
