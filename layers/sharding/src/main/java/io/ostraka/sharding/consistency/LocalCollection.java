package io.ostraka.sharding.consistency;

import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import java.util.List;
import java.util.UUID;
import org.bson.BsonArray;
import org.bson.BsonBinary;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.bson.BsonValue;

/**
 * A collection as one shard has it.
 *
 * @param documents those it holds, without what moves have left behind
 * @param indexes their definitions, that of {@code _id} too
 * @param keyIndex whether one of them can serve the shard key by which it is tracked; true for one that is not tracked there
 * @param cleaning whether something is to be cleaned up that a move has left behind
 */
public record LocalCollection(
        ShardId shard,
        Namespace namespace,
        UUID uuid,
        long documents,
        BsonDocument options,
        List<BsonDocument> indexes,
        boolean keyIndex,
        boolean cleaning) {
    public LocalCollection {
        indexes = List.copyOf(indexes);
    }

    /** What a shard replies; it need not say who it is. */
    public BsonDocument toBson() {
        return new BsonDocument("ns", new BsonString(namespace.toString()))
                .append("uuid", new BsonBinary(uuid))
                .append("documents", new BsonInt64(documents))
                .append("options", options)
                .append("indexes", new BsonArray(indexes))
                .append("keyIndex", BsonBoolean.valueOf(keyIndex))
                .append("cleaning", BsonBoolean.valueOf(cleaning));
    }

    /** Returns a shard's reply that lists its collections. */
    public static BsonDocument toReply(List<LocalCollection> collections) {
        return new BsonDocument(
                "collections",
                new BsonArray(collections.stream().map(LocalCollection::toBson).toList()));
    }

    public static List<LocalCollection> parseReply(ShardId shard, BsonDocument reply) {
        return reply.getArray("collections").stream()
                .map(each -> of(shard, each.asDocument()))
                .toList();
    }

    private static LocalCollection of(ShardId shard, BsonDocument reply) {
        return new LocalCollection(
                shard,
                Namespace.parse(reply.getString("ns").getValue()),
                reply.getBinary("uuid").asUuid(),
                reply.getInt64("documents").getValue(),
                reply.getDocument("options"),
                reply.getArray("indexes").stream().map(BsonValue::asDocument).toList(),
                reply.getBoolean("keyIndex").getValue(),
                reply.getBoolean("cleaning").getValue());
    }
}
