package io.ostraka.sharding.ddl;

import io.ostraka.core.placement.ShardId;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonString;

/** Lists of shards in stored documents. */
final class ShardNames {
    private ShardNames() {}

    static BsonArray toBson(List<ShardId> shards) {
        BsonArray names = new BsonArray();
        shards.forEach(shard -> names.add(new BsonString(shard.name())));
        return names;
    }

    static List<ShardId> of(BsonArray names) {
        List<ShardId> shards = new ArrayList<>();
        names.forEach(name -> shards.add(new ShardId(name.asString().getValue())));
        return shards;
    }

    /** Puts the shards that a list lacks before it, so that its last shard stays last. */
    static List<ShardId> including(List<ShardId> shards, List<ShardId> current) {
        return Stream.concat(current.stream().filter(shard -> !shards.contains(shard)), shards.stream())
                .toList();
    }
}
