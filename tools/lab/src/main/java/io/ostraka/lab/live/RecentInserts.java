package io.ostraka.lab.live;

import com.mongodb.MongoCommandException;
import com.mongodb.client.ChangeStreamIterable;
import com.mongodb.client.MongoChangeStreamCursor;
import com.mongodb.client.MongoDatabase;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import io.ostraka.lab.input.Diagnostics;
import io.ostraka.lab.input.DocumentSampler;
import io.ostraka.lab.model.CollectionInfo;
import io.ostraka.lab.model.Sample;
import io.ostraka.lab.model.SampledDocument;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonNull;
import org.bson.BsonString;
import org.bson.BsonTimestamp;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Reads recent inserts, in their true order, from the history that a change stream can replay. */
@NullMarked
public final class RecentInserts {
    private static final int MAX_PER_COLLECTION = 2_000;
    private static final long MAX_BYTES = 32L << 20;
    private static final List<Duration> PERIODS = List.of(Duration.ofMinutes(1), Duration.ofHours(1));
    private static final Duration TIME_LIMIT = Duration.ofSeconds(5);

    /** From MongoDB 6.0 on, expanded events have the UUID of their collection. */
    private static final int EXPANDED_EVENTS_WIRE_VERSION = 17;

    private static final int BULK_INSERTS_PER_SECOND = 50;

    private record Insert(SampledDocument document, int second) {}

    private final Map<String, List<Insert>> byCollection;

    private RecentInserts(Map<String, List<Insert>> byCollection) {
        this.byCollection = byCollection;
    }

    /** Returns a collection's sample with its recent inserts. */
    public Sample addTo(Sample sample, String collection) {
        List<Insert> inserts = byCollection.getOrDefault(collection, List.of());
        long inBulk =
                inserts.stream().collect(Collectors.groupingBy(Insert::second, Collectors.counting())).values().stream()
                        .filter(count -> count >= BULK_INSERTS_PER_SECOND)
                        .reduce(0L, Long::sum);
        return sample.withRecentInserts(inserts.stream().map(Insert::document).toList(), inBulk > inserts.size() / 10);
    }

    static RecentInserts read(MongoDatabase database, List<CollectionInfo> collections, Diagnostics diagnostics) {
        List<String> wanted = new ArrayList<>(collections.stream()
                .filter(each -> !each.isTimeSeries())
                .map(each -> each.namespace().collection())
                .toList());
        Map<String, List<Insert>> found = new HashMap<>();
        try {
            for (Duration period : PERIODS) {
                if (!wanted.isEmpty()
                        && database.runCommand(new Document("hello", 1)).get("operationTime")
                                instanceof BsonTimestamp now) {
                    replay(database, wanted, now, new BsonTimestamp(now.getTime() - (int) period.toSeconds(), 1))
                            .forEach((name, inserts) -> found.merge(
                                    name,
                                    List.copyOf(inserts),
                                    (newer, longer) -> longer.size() > newer.size() ? longer : newer));
                    wanted.removeIf(name -> found.getOrDefault(name, List.of()).size() >= MAX_PER_COLLECTION / 4);
                }
            }
        } catch (MongoCommandException e) {
            if (found.isEmpty()) {
                diagnostics.note("Could not read recent inserts from a change stream (" + e.getErrorCodeName() + ").");
            }
        }
        return new RecentInserts(found);
    }

    private static Map<String, Deque<Insert>> replay(
            MongoDatabase database, List<String> names, BsonTimestamp now, BsonTimestamp start) {
        long deadline = Clock.SYSTEM.nanos() + TIME_LIMIT.toNanos();
        Map<String, Deque<Insert>> inserts = new HashMap<>();
        Optional<BsonTimestamp> next = Optional.of(start);
        while (next.isPresent()) {
            inserts.clear();
            next = collect(watch(database, names).startAtOperationTime(next.get()), now, deadline, inserts);
        }
        return inserts;
    }

    private static ChangeStreamIterable<BsonDocument> watch(MongoDatabase database, List<String> names) {
        Document ofNames = new Document("$in", names);
        Document inserts = new Document("operationType", "insert").append("ns.coll", ofNames);
        boolean expanded = database.runCommand(new Document("hello", 1)).getInteger("maxWireVersion")
                >= EXPANDED_EVENTS_WIRE_VERSION;
        if (expanded) {
            // A replay can run out of time before it reaches the drop of an earlier collection.
            inserts.append(
                    "collectionUUID",
                    new Document(
                            "$in",
                            database.listCollections(BsonDocument.class)
                                    .filter(new Document("name", ofNames))
                                    .map(listed -> listed.getDocument("info").get("uuid", BsonNull.VALUE))
                                    .into(new ArrayList<>())));
        }
        List<Document> events = List.of(
                inserts,
                new Document("operationType", new Document("$in", List.of("drop", "rename")))
                        .append("ns.coll", ofNames),
                new Document("operationType", "rename")
                        .append("to.db", database.getName())
                        .append("to.coll", ofNames),
                new Document("operationType", "invalidate"));
        List<Document> pipeline = List.of(new Document("$match", new Document("$or", events)));
        ChangeStreamIterable<BsonDocument> stream = names.size() == 1
                ? database.getCollection(names.getFirst()).watch(pipeline, BsonDocument.class)
                : database.watch(pipeline, BsonDocument.class);
        return stream.showExpandedEvents(expanded);
    }

    /** Adds a stream's inserts. If a drop or rename invalidates the stream, returns the time at which to restart. */
    private static Optional<BsonTimestamp> collect(
            ChangeStreamIterable<BsonDocument> stream,
            BsonTimestamp now,
            long deadline,
            Map<String, Deque<Insert>> inserts) {
        long bytes = 0;
        try (var cursor = (MongoChangeStreamCursor<BsonDocument>) stream.maxAwaitTime(100, TimeUnit.MILLISECONDS)
                .batchSize(1_000)
                .comment(Operation.ANALYSIS_COMMENT)
                .withDocumentClass(BsonDocument.class)
                .cursor()) {
            while (bytes < MAX_BYTES && Clock.SYSTEM.nanos() - deadline < 0) {
                BsonDocument event = cursor.tryNext();
                if (event == null) {
                    if (hasReached(cursor.getResumeToken(), now)) {
                        break;
                    }
                    continue;
                }
                if (event.getTimestamp("clusterTime").getTime() > now.getTime()) {
                    break;
                }
                String type = event.getString("operationType").getValue();
                if (type.equals("invalidate")) {
                    return Optional.of(
                            new BsonTimestamp(event.getTimestamp("clusterTime").getValue() + 1));
                }
                if (!type.equals("insert")) {
                    // Earlier inserts belong to another collection of the same name.
                    Stream.of("ns", "to")
                            .filter(event::isDocument)
                            .forEach(field -> inserts.remove(
                                    event.getDocument(field).getString("coll").getValue()));
                    continue;
                }
                SampledDocument document = DocumentSampler.reduced(RawDocument.of(event.getDocument("fullDocument")));
                Deque<Insert> latest = inserts.computeIfAbsent(
                        event.getDocument("ns").getString("coll").getValue(), _ -> new ArrayDeque<>());
                latest.add(
                        new Insert(document, event.getTimestamp("clusterTime").getTime()));
                bytes += document.fields().size()
                        - (latest.size() > MAX_PER_COLLECTION
                                ? latest.remove().document().fields().size()
                                : 0);
            }
        }
        return Optional.empty();
    }

    /** A busy server also returns empty batches. A resume token starts with a type byte and the cluster time, in hexadecimal. */
    private static boolean hasReached(@Nullable BsonDocument token, BsonTimestamp time) {
        return token != null
                && token.get("_data") instanceof BsonString data
                && new BsonTimestamp(HexFormat.fromHexDigitsToLong(data.getValue(), 2, 18)).compareTo(time) >= 0;
    }
}
