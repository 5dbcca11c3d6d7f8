package io.ostraka.node.catalog;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.query.index.IndexDefinition;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/**
 * The indexes that MongoDB has on the cluster's metadata. Tools list and hint them. They are not built, because the
 * config server primary keeps the chunks in memory and is itself responsible for their uniqueness.
 */
@NullMarked
public final class ConfigIndexes {
    private static final Map<String, List<IndexDefinition>> BY_COLLECTION = Map.of(
            "chunks",
            List.of(
                    unique("{uuid: 1, min: 1}"),
                    unique("{uuid: 1, shard: 1, min: 1}"),
                    unique("{uuid: 1, lastmod: 1}"),
                    plain("{uuid: 1, shard: 1, onCurrentShardSince: 1}")),
            "shards",
            List.of(unique("{host: 1}")),
            "tags",
            List.of(unique("{ns: 1, min: 1}"), plain("{ns: 1, tag: 1}")),
            "placementHistory",
            List.of(unique("{nss: 1, timestamp: -1}")),
            "rangeDeletions",
            List.of(plain("{collectionUuid: 1, 'range.min': 1, 'range.max': 1}")));

    private ConfigIndexes() {}

    /** Returns MongoDB's indexes of a collection, except those whose name or key a client's index has. */
    public static List<IndexDefinition> unbuilt(ReadableCollection collection) {
        if (!collection.namespace().database().equals("config")) {
            return List.of();
        }
        return BY_COLLECTION.getOrDefault(collection.namespace().collection(), List.of()).stream()
                .filter(index -> collection.indexes().stream()
                        .map(IndexEntry::definition)
                        .noneMatch(built -> built.name().equals(index.name())
                                || built.fields().equals(index.fields())))
                .toList();
    }

    private static IndexDefinition unique(String key) {
        return IndexDefinition.parse(specification(key).put("unique", true).build());
    }

    private static IndexDefinition plain(String key) {
        return IndexDefinition.parse(specification(key).build());
    }

    private static RawBuilder specification(String json) {
        BsonDocument key = BsonDocument.parse(json);
        String name = key.keySet().stream()
                .map(field -> field + "_" + key.getInt32(field).getValue())
                .collect(Collectors.joining("_"));
        return new RawBuilder().put("key", RawDocument.of(key)).put("name", name);
    }
}
