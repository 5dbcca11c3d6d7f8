package io.ostraka.sharding.catalog;

import io.ostraka.core.placement.ShardId;
import java.util.Optional;
import java.util.function.Function;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/**
 * Chooses the shard that a changelog entry names. The config server primary writes every entry, but tools expect those
 * of migrations and DDL operations to name the shard that runs them in MongoDB.
 */
@NullMarked
final class ChangelogAuthor {
    private ChangelogAuthor() {}

    /**
     * Returns the shard, or empty for the config servers.
     *
     * @param what the action, and optionally its phase after a dot
     * @param namespace a collection or a database
     * @param primaryShards finds the primary shard of a database
     */
    static Optional<ShardId> of(
            String what, String namespace, BsonDocument details, Function<String, Optional<ShardId>> primaryShards) {
        return switch (beforeDot(what)) {
            case "moveChunk", "movePrimary" ->
                details.get(what.equals("moveChunk.to") ? "to" : "from") instanceof BsonString shard
                        ? Optional.of(new ShardId(shard.getValue()))
                        : Optional.empty();
            case "shardCollection", "refineCollectionShardKey", "renameCollection", "dropCollection", "dropDatabase" ->
                primaryShards.apply(beforeDot(namespace));
            default -> Optional.empty();
        };
    }

    private static String beforeDot(String text) {
        int dot = text.indexOf('.');
        return dot < 0 ? text : text.substring(0, dot);
    }
}
