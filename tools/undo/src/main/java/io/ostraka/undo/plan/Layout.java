package io.ostraka.undo.plan;

import static io.ostraka.sync.client.Bsons.doc;
import static io.ostraka.sync.client.Bsons.text;

import com.mongodb.MongoException;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.bson.ValueOrder;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.core.placement.ShardKeyBounds;
import io.ostraka.sync.client.Bsons;
import io.ostraka.sync.client.Failures;
import io.ostraka.undo.file.Io;
import io.ostraka.undo.source.CollectionInfo;
import io.ostraka.undo.source.Scope;
import io.ostraka.undo.source.StateReader;
import io.ostraka.undo.source.UnavailableException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Where a collection was placed and how it was balanced, from the config database of its time. */
@NullMarked
public record Layout(BsonDocument stored) {
    public static final Layout NONE = new Layout(doc());

    /** Each range costs a migration. A collection with more is left to the balancer. */
    private static final int MAX_RANGES = 1_000;

    /** A layout that cannot be read is not saved, so that another user or source can supply it later. */
    public static Layout of(SavedState state, CollectionInfo collection) {
        try {
            return new Layout(state.saved(
                            Io.nameOf(collection.namespace()) + ".layout", reader -> List.of(read(reader, collection)))
                    .getFirst());
        } catch (UnavailableException e) {
            return new Layout(doc("expired", true));
        } catch (MongoException e) {
            if (e.getCode() == Failures.UNAUTHORIZED) {
                return new Layout(doc("denied", true));
            }
            throw e;
        }
    }

    /** Returns the shards and zones for a copy of a sharded collection. The copy joins no colocation group. */
    public static Layout ofCopy(SavedState state, CollectionInfo original) {
        Layout own = of(state, original);
        Layout zoned = own.group().stream()
                .findFirst()
                .map(leader -> of(state, CollectionInfo.of(doc("ns", text(leader, "_id"), "sharding", leader))))
                .orElse(own);
        if (zoned.isDenied() || zoned.isExpired()) {
            return zoned;
        }
        List<BsonDocument> tags = own.group().isEmpty()
                ? own.tags()
                : zoned.tags().stream()
                        .map(tag -> translate(tag, original.sharding()))
                        .filter(tag -> !tag.getDocument("min").equals(tag.get("max")))
                        .toList();
        return new Layout(doc("tags", tags, "ranges", own.ranges()));
    }

    /** Converts a zone range of a group's leader to the key of a member. */
    private static BsonDocument translate(BsonDocument tag, BsonDocument member) {
        ShardKeyBounds bounds = ShardKey.parse(member.getDocument("key")).bounds();
        int fields = member.getDocument("colocation").getNumber("fields").intValue();
        return Bsons.merge(
                tag,
                doc(
                        "min", bounds.translate(tag.getDocument("min"), fields),
                        "max", bounds.translate(tag.getDocument("max"), fields)));
    }

    private static BsonDocument read(StateReader reader, CollectionInfo collection) {
        BsonDocument layout = collection.sharding().isEmpty() ? doc() : readTracked(reader, collection);
        find(reader, "databases", doc("_id", Scope.databaseOf(collection.namespace())), database -> database)
                .forEach(database -> layout.put("primary", database.getString("primary")));
        return layout;
    }

    private static BsonDocument readTracked(StateReader reader, CollectionInfo collection) {
        List<BsonDocument> group = collection.sharding().get("colocation") instanceof BsonDocument membership
                ? find(
                        reader,
                        "collections",
                        doc("colocation.group", membership.getObjectId("group")),
                        member -> member)
                : List.of();
        List<BsonDocument> entry = find(reader, "collections", doc("_id", collection.namespace()), found -> found);
        return doc(
                "entry", entry.isEmpty() ? doc() : entry.getFirst(),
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

    /** Whether the user may not read the config database. */
    public boolean isDenied() {
        return Bsons.flag(stored, "denied");
    }

    /** Whether no source had the config database of that time. */
    public boolean isExpired() {
        return Bsons.flag(stored, "expired");
    }

    /** Returns the primary shard of its database. */
    public Optional<String> primaryShard() {
        return Optional.of(text(stored, "primary")).filter(name -> !name.isEmpty());
    }

    /** Returns its whole document of {@code config.collections}, or an empty one. */
    public BsonDocument entry() {
        return stored.getDocument("entry", doc());
    }

    /** Returns the shard of an unsharded collection that was moved. */
    public Optional<String> movedTo() {
        return ranges().stream()
                .filter(_ -> Bsons.flag(entry(), "unsplittable"))
                .map(range -> text(range, "shard"))
                .findFirst();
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
