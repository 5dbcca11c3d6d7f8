package io.ostraka.acceptance.combination;

import static io.ostraka.acceptance.combination.Documents.id;
import static io.ostraka.acceptance.combination.Json.brief;
import static io.ostraka.acceptance.combination.Json.json;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.bson.BsonDocument;
import org.bson.BsonString;

/** A copy of a collection that only its change stream updates. Every write must arrive once and in order. */
final class ChangeStreamReplica {
    private final Cluster cluster;
    private final Slot slot;
    private final CollectionModel collection;
    private final int replacements;
    private final Map<Integer, BsonDocument> documents = new HashMap<>();
    private final int removals;
    private BsonDocument position = new BsonDocument();
    private Optional<Cursor> cursor = Optional.empty();

    /** Starts with the collection's current documents. */
    ChangeStreamReplica(Turn turn) {
        cluster = turn.cluster();
        slot = turn.slot();
        collection = turn.collection();
        replacements = collection.replacements;
        removals = cluster.transcript().removals();
        collection.documents().forEach(document -> documents.put(id(document), document));
        consume(open());
    }

    /** Whether the collection is still the one that the stream was opened on. */
    @SuppressWarnings("ReferenceEquality")
    boolean follows(Model model) {
        return model.collections.get(slot) == collection && collection.replacements == replacements;
    }

    private Cursor open() {
        String address = cluster.router();
        BsonDocument options = position.clone().append("fullDocument", new BsonString("required"));
        BsonDocument command =
                json("{aggregate: '%s', pipeline: [{$changeStream: %s}], cursor: {}}", slot.name(), options);
        cursor = Optional.of(new Cursor(cluster, address, cluster.send(address, slot.database(), command)));
        return cursor.get();
    }

    /** Closes the cursor, so that the stream has to resume. */
    void disconnect() {
        cursor.filter(Cursor::isOpen).ifPresent(Cursor::kill);
        cursor = Optional.empty();
    }

    /** Applies events until the copy equals the model. Returns false if a shard's removal has ended the stream's history. */
    boolean catchUp() {
        try {
            AtomicInteger attempts = new AtomicInteger();
            cluster.eventually(() -> {
                // The first attempts poll. Later ones wait, which spares many comparisons of a long backlog.
                int waitMillis = attempts.incrementAndGet() <= 2 ? 1 : 20;
                boolean more = true;
                while (more) {
                    more = fetch(waitMillis);
                }
                Documents.assertSame("The change stream of " + slot, documents.values(), collection.documents());
            });
            return true;
        } catch (CommandException error) {
            if (error.code() == ErrorCode.CHANGE_STREAM_HISTORY_LOST
                    && removals < cluster.transcript().removals()) {
                return false;
            }
            throw error;
        }
    }

    /** Returns whether events arrived. */
    private boolean fetch(int waitMillis) {
        try {
            Cursor current = cursor.orElseGet(this::open);
            if (current.documents().isEmpty()) {
                current.fetch(json("{maxTimeMS: %d}", waitMillis));
            }
            boolean received = !current.documents().isEmpty();
            consume(current);
            return received;
        } catch (CommandException error) {
            boolean resumable = error.labels().contains("ResumableChangeStreamError")
                    || error.code() == ErrorCode.CURSOR_NOT_FOUND
                    || error.code() == ErrorCode.HOST_UNREACHABLE;
            if (!resumable) {
                throw error;
            }
            cursor = Optional.empty();
            return false;
        }
    }

    private void consume(Cursor current) {
        current.documents().forEach(this::apply);
        current.documents().clear();
        position = new BsonDocument(
                "resumeAfter", current.field("postBatchResumeToken").orElseThrow());
    }

    private void apply(BsonDocument event) {
        boolean expected = switch (event.getString("operationType").getValue()) {
            case "insert" -> put(event).isEmpty();
            case "update", "replace" -> put(event).isPresent();
            case "delete" -> documents.remove(id(event.getDocument("documentKey"))) != null;
            default -> false;
        };
        // Clients read the increment of a cluster time as a signed integer.
        if (!expected || event.getTimestamp("clusterTime").getInc() <= 0) {
            event.remove("_id");
            throw new IllegalStateException(
                    "The change stream of " + slot + " has the unexpected event " + brief(event));
        }
    }

    private Optional<BsonDocument> put(BsonDocument event) {
        BsonDocument document = event.getDocument("fullDocument");
        return Optional.ofNullable(documents.put(id(document), document));
    }
}
