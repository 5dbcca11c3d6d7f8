package io.ostraka.acceptance.combination;

import static io.ostraka.acceptance.combination.Documents.id;
import static io.ostraka.acceptance.combination.Json.brief;
import static io.ostraka.acceptance.combination.Json.json;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.bson.BsonDocument;

/** A copy of a collection that only its change stream updates. Every write must arrive once and in order. */
final class ChangeStreamReplica {
    private final Slot slot;
    private final CollectionModel collection;
    private final int replacements;
    private final Map<Integer, BsonDocument> documents = new HashMap<>();
    private final EventHistory history;
    private final StreamConsumer consumer;

    /** Starts with the collection's current documents, and adds each event to the history. */
    ChangeStreamReplica(Turn turn, EventHistory history) {
        this.history = history;
        slot = turn.slot();
        collection = turn.collection();
        replacements = collection.replacements;
        collection.documents().forEach(document -> documents.put(id(document), document));
        BsonDocument aggregate = json(
                "{aggregate: '%s', pipeline: [{$changeStream: {fullDocument: 'required',"
                        + " fullDocumentBeforeChange: 'whenAvailable'}}], cursor: {}}",
                slot.name());
        consumer = new StreamConsumer(turn.cluster(), slot.database(), aggregate, new BsonDocument(), this::apply);
        consumer.open();
        history.completeThrough(consumer.token());
    }

    /** Whether the collection is still the one that the stream was opened on. */
    @SuppressWarnings("ReferenceEquality")
    boolean follows(Model model) {
        return model.collections.get(slot) == collection && collection.replacements == replacements;
    }

    void disconnect() {
        consumer.disconnect();
    }

    /** Applies events until the copy equals the model. */
    void catchUp() {
        String reader = "The change stream of " + slot;
        consumer.readUntil(() -> Documents.assertSame(reader, documents.values(), collection.documents()));
        assertThat(consumer.isInvalidated()).as("%s has ended", reader).isFalse();
        history.completeThrough(consumer.token());
    }

    /** Reads the last events of a collection that was dropped, renamed or replaced. */
    void readToEnd() {
        consumer.readUntil(() -> assertThat(history.isInvalidated())
                .as("The change stream of %s has ended", slot)
                .isTrue());
    }

    private void apply(BsonDocument event) {
        boolean expected = switch (event.getString("operationType").getValue()) {
            case "insert" -> put(event).isEmpty();
            case "update", "replace" -> isPreImage(put(event), event);
            case "delete" ->
                isPreImage(Optional.ofNullable(documents.remove(id(event.getDocument("documentKey")))), event);
            case "drop", "rename", "dropDatabase", "invalidate" -> true;
            default -> false;
        };
        // Clients read the increment of a cluster time as a signed integer.
        if (!expected || event.getTimestamp("clusterTime").getInc() <= 0 || history.covers(event)) {
            event.remove("_id");
            throw new IllegalStateException(
                    "The change stream of " + slot + " has the unexpected event " + brief(event));
        }
        history.add(event);
    }

    private static boolean isPreImage(Optional<BsonDocument> previous, BsonDocument event) {
        return event.get("fullDocumentBeforeChange") instanceof BsonDocument image
                ? previous.equals(Optional.of(image))
                : previous.isPresent();
    }

    private Optional<BsonDocument> put(BsonDocument event) {
        BsonDocument document = event.getDocument("fullDocument");
        return Optional.ofNullable(documents.put(id(document), document));
    }
}
