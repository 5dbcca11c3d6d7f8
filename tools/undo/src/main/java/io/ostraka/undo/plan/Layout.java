package io.ostraka.undo.plan;

import static io.ostraka.sync.client.Bsons.doc;
import static io.ostraka.sync.client.Bsons.text;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.bson.ValueOrder;
import io.ostraka.sync.client.Bsons;
import io.ostraka.undo.file.Io;
import io.ostraka.undo.source.CollectionInfo;
import io.ostraka.undo.source.StateReader;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Where a sharded collection was placed, from the config database of its time. */
@NullMarked
public record Layout(BsonDocument stored) {
    public static final Layout NONE = new Layout(doc());

    /** Each range costs a migration. A collection with more is left to the balancer. */
    private static final int MAX_RANGES = 1_000;

    public static Layout of(SavedState state, CollectionInfo collection) {
        return collection.isSharded()
                ? new Layout(state.saved(
                                Io.nameOf(collection.namespace()) + ".layout",
                                reader -> List.of(read(reader, collection)))
                        .getFirst())
                : NONE;
    }

    private static BsonDocument read(StateReader reader, CollectionInfo collection) {
        List<BsonDocument> group = collection.sharding().get("colocation") instanceof BsonDocument membership
                ? find(
                        reader,
                        "collections",
                        doc("colocation.group", membership.getObjectId("group")),
                        member -> member)
                : List.of();
        return doc(
                "tags", find(reader, "tags", doc("ns", collection.namespace()), tag -> tag),
                "ranges", ranges(reader, collection),
                "group",
                        group.stream()
                                .sorted(Comparator.comparing(member ->
                                        member.getDocument("colocation").getTimestamp("joined")))
                                .toList());
    }

    private static List<BsonDocument> ranges(StateReader reader, CollectionInfo collection) {
        List<BsonDocument> chunks = find(
                reader,
                "chunks",
                doc("uuid", collection.sharding().getBinary("uuid")),
                chunk -> doc("min", chunk.getDocument("min"), "shard", chunk.getString("shard")));
        List<BsonDocument> ranges = new ArrayList<>();
        for (BsonDocument chunk : chunks.stream()
                .sorted(Comparator.comparing(each -> each.getDocument("min"), ValueOrder.ORDER))
                .toList()) {
            if (ranges.isEmpty() || !text(ranges.getLast(), "shard").equals(text(chunk, "shard"))) {
                ranges.add(chunk);
            }
        }
        return ranges.size() <= MAX_RANGES ? ranges : List.of();
    }

    private static List<BsonDocument> find(
            StateReader reader, String collection, BsonDocument filter, UnaryOperator<BsonDocument> shorten) {
        try (Stream<RawDocument> found = reader.read("config." + collection, RawDocument.of(filter))) {
            return found.map(RawDocument::toBson).map(shorten).toList();
        }
    }

    /** Returns its documents of {@code config.tags}. */
    public List<BsonDocument> tags() {
        return Bsons.documents(stored, "tags");
    }

    /** Returns the {@code min} and {@code shard} of each run of chunks on one shard. */
    public List<BsonDocument> ranges() {
        return Bsons.documents(stored, "ranges");
    }

    /** Returns the documents of {@code config.collections} of its colocation group, the leader first. */
    public List<BsonDocument> group() {
        return Bsons.documents(stored, "group");
    }
}
