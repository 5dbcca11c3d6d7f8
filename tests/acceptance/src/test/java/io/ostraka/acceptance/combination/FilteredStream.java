package io.ostraka.acceptance.combination;

import static io.ostraka.acceptance.combination.Json.brief;
import static io.ostraka.acceptance.combination.Json.json;
import static io.ostraka.acceptance.combination.StreamConsumer.tokenOf;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import org.bson.BsonDocument;
import org.bson.BsonNull;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** A change stream with a drawn filter, options and start. It must return exactly those events of a history that the filter selects. */
@NullMarked
final class FilteredStream {
    private static final String AFTER = "fullDocument";
    private static final String BEFORE = "fullDocumentBeforeChange";
    private static final int TOKEN_TIME_DIGITS = 18;

    private final Cluster cluster;
    private final CollectionModel collection;
    private final EventHistory history;
    private final String fullDocument;
    private final boolean hasPreImages;
    private final EventFilters.Filter filter;
    private final StreamConsumer consumer;
    private final String description;

    /** Events that have not been compared yet, because the history can be behind this stream. */
    private final Deque<BsonDocument> received = new ArrayDeque<>();

    private String compared;

    FilteredStream(Turn turn, EventHistory history) {
        this.history = history;
        cluster = turn.cluster();
        collection = turn.collection();
        fullDocument = turn.pick(List.of("default", "default", "whenAvailable", "required", "updateLookup"));
        hasPreImages = turn.random().nextInt(3) == 0;
        boolean ignoresCase = turn.random().nextInt(8) == 0;
        List<String> parts = new ArrayList<>(List.of("documentKey", AFTER));
        if (hasPreImages) {
            parts.add(BEFORE);
        }
        filter = new EventFilters(turn, parts, ignoresCase ? String.CASE_INSENSITIVE_ORDER : Comparator.naturalOrder())
                .any();
        BsonDocument aggregate = json(
                "{aggregate: '%s', pipeline: [{$changeStream: {%s: '%s', %s: '%s'}}, {$match: %s}], cursor: {}}",
                turn.name(), AFTER, fullDocument, BEFORE, hasPreImages ? "whenAvailable" : "off", filter.match());
        if (ignoresCase) {
            aggregate.put("collation", json("{locale: 'en', strength: 2}"));
        }
        Optional<EventHistory.Start> start =
                turn.random().nextInt(5) == 0 ? Optional.empty() : Optional.of(history.drawStart(turn.random()));
        BsonDocument position = start.map(EventHistory.Start::options).orElseGet(BsonDocument::new);
        description = "The change stream " + aggregate.toJson() + " of " + turn.slot() + " from " + position.toJson()
                + ", opened after line " + turn.cluster().transcript().lines() + ",";
        consumer = new StreamConsumer(turn.cluster(), turn.database(), aggregate, position, received::add);
        if (start.isEmpty()) {
            consumer.open();
        }
        compared = start.map(EventHistory.Start::token).orElseGet(consumer::token);
    }

    /** Whether its events depend on when they are read. Such a stream is comparable only until the next write. */
    boolean looksUp() {
        return fullDocument.equals("updateLookup");
    }

    /** Returns the token up to which the stream needs no history. */
    String compared() {
        return compared;
    }

    void disconnect() {
        consumer.disconnect();
    }

    /** Reads the selected events of the history. If the history ends with an invalidation, so must the stream. */
    void catchUp() {
        consumer.readUntil(() -> {
            compare();
            assertThat(consumer.isInvalidated()).as("%s has ended", description).isEqualTo(history.isInvalidated());
        });
    }

    /** Reads until the resume token has passed the whole history, even if the filter selects none of it. */
    void awaitProgress() {
        consumer.readUntil(() -> {
            compare();
            // Without a router, the token stays at an event until the cluster time advances.
            String end = cluster.hasRouters() ? history.end() : history.end().substring(0, TOKEN_TIME_DIGITS);
            assertThat(consumer.token()).as("%s advances", description).isGreaterThanOrEqualTo(end);
        });
    }

    /** Throws an {@code AssertionError} while an event is outstanding, and another exception for a wrong result. */
    private void compare() {
        for (BsonDocument event : history.after(compared)) {
            List<BsonDocument> forms = withOptions(event);
            List<BsonDocument> selected =
                    forms.stream().filter(filter.selects()).toList();
            if (!selected.isEmpty() && received.isEmpty() && consumer.token().compareTo(tokenOf(event)) < 0) {
                throw new AssertionError(description + " has not returned " + describe(event));
            }
            if (!received.isEmpty() && tokenOf(received.element()).compareTo(tokenOf(event)) <= 0) {
                BsonDocument actual = received.remove();
                if (!selected.contains(actual)) {
                    throw new IllegalStateException(description + " returned " + describe(actual) + "\ninstead of "
                            + (selected.isEmpty() ? "nothing" : describe(selected.getFirst())));
                }
            } else if (selected.size() == forms.size()) {
                throw new IllegalStateException(description + " skipped " + describe(event));
            }
            compared = tokenOf(event);
        }
        if (!received.isEmpty() && history.covers(received.element())) {
            throw new IllegalStateException(description + " has the unexpected event " + describe(received.element()));
        }
    }

    /** Returns the forms in which this stream's options can show an event of the history. */
    private List<BsonDocument> withOptions(BsonDocument event) {
        BsonDocument shown = new BsonDocument();
        shown.putAll(event);
        if (!hasPreImages) {
            shown.remove(BEFORE);
        }
        boolean isUpdate = event.getString("operationType").getValue().equals("update");
        if (isUpdate && fullDocument.equals("default")) {
            shown.remove(AFTER);
        } else if (isUpdate && looksUp()) {
            return lookups(event.getDocument("documentKey")).stream()
                    .map(found -> shown.clone().append(AFTER, found))
                    .toList();
        }
        return List.of(shown);
    }

    /** Returns the results that a lookup can have. It may miss a document whose shard key has changed. */
    private List<BsonValue> lookups(BsonDocument key) {
        Optional<BsonDocument> current = collection.find(Documents.id(key));
        if (current.isEmpty()) {
            return List.of(BsonNull.VALUE);
        }
        boolean keptKey = key.keySet().stream()
                .allMatch(field -> EventFilters.at(current.get(), field).equals(Optional.of(key.get(field))));
        return keptKey ? List.of(current.get()) : List.of(current.get(), BsonNull.VALUE);
    }

    private static String describe(BsonDocument event) {
        StringBuilder text = new StringBuilder();
        event.forEach((name, value) -> text.append("\n  ")
                .append(value instanceof BsonDocument part ? name + ": " + brief(part) : name + ": " + value));
        return text.toString();
    }
}
