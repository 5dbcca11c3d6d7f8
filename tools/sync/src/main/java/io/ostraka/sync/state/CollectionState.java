package io.ostraka.sync.state;

import static io.ostraka.sync.client.Bsons.doc;
import static io.ostraka.sync.client.Bsons.text;

import io.ostraka.core.time.Ids;
import io.ostraka.sync.catalog.Definition;
import io.ostraka.sync.catalog.Placement;
import org.bson.BsonDocument;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/**
 * A namespace that the sync owns on the target. It is stored before the collection is created.
 *
 * @param generation identifies one copy of the collection
 * @param since the stream time before that copy, which includes all earlier drops and renames
 */
@NullMarked
public record CollectionState(
        String namespace, String generation, BsonTimestamp since, Placement placement, Stage stage) {
    /** The next step for the collection. */
    public enum Stage {
        CREATE,
        COPY,
        FOLLOW
    }

    public static CollectionState fresh(Definition wanted, BsonTimestamp since) {
        return new CollectionState(
                wanted.namespace(), Ids.system().uuid().toString(), since, wanted.placement(), Stage.CREATE);
    }

    static CollectionState parse(BsonDocument stored) {
        return new CollectionState(
                text(stored, "_id"),
                text(stored, "generation"),
                stored.getTimestamp("since"),
                new Placement(stored.getDocument("placement")),
                Stage.valueOf(text(stored, "stage")));
    }

    public CollectionState at(Stage next) {
        return new CollectionState(namespace, generation, since, placement, next);
    }

    public CollectionState placed(Placement other) {
        return new CollectionState(namespace, generation, since, other, stage);
    }

    BsonDocument toStored() {
        return doc(
                "_id",
                namespace,
                "generation",
                generation,
                "since",
                since,
                "placement",
                placement.fields(),
                "stage",
                stage.name());
    }
}
