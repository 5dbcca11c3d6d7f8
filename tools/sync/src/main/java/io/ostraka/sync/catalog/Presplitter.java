package io.ostraka.sync.catalog;

import static io.ostraka.sync.client.Bsons.doc;
import static io.ostraka.sync.client.Bsons.flag;
import static io.ostraka.sync.client.Bsons.text;

import com.mongodb.MongoNamespace;
import com.mongodb.client.model.Collation;
import io.ostraka.sync.client.Endpoint;
import java.util.ArrayList;
import java.util.List;
import org.bson.BsonDocument;
import org.bson.BsonMinKey;
import org.bson.BsonNull;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Gives each shard an equal range of an empty collection, from a sample of the source. */
@NullMarked
public final class Presplitter {
    private static final int SAMPLES_PER_SHARD = 100;
    private static final long MIN_BYTES = 1 << 20;

    private Presplitter() {}

    /** Leaves hashed prefixes, zones and colocated collections alone, because {@code shardCollection} places those. */
    public static void split(Endpoint source, Endpoint target, Definition wanted, long bytes) {
        Placement placement = wanted.placement();
        List<String> fields = placement.key().keySet().stream()
                .takeWhile(placement.key()::isNumber)
                .toList();
        if (fields.isEmpty()
                || bytes < MIN_BYTES
                || !placement.zones().isEmpty()
                || !placement.parent().isEmpty()) {
            return;
        }
        String primary = text(
                target.list("config.databases", doc("_id", new MongoNamespace(wanted.namespace()).getDatabaseName()))
                        .getFirst(),
                "primary");
        List<String> others = target.shards().stream()
                .filter(shard -> !flag(shard, "draining"))
                .map(shard -> text(shard, "_id"))
                .filter(shard -> !shard.equals(primary))
                .toList();
        List<BsonDocument> points = points(source, wanted, fields, others.size() + 1);
        points.forEach(point -> target.admin(doc("split", wanted.namespace(), "middle", point)));
        for (int i = 0; i < points.size(); i++) {
            target.admin(doc("moveRange", wanted.namespace(), "min", points.get(i), "toShard", others.get(i)));
        }
    }

    private static List<BsonDocument> points(Endpoint source, Definition wanted, List<String> fields, int shards) {
        BsonDocument key = doc();
        fields.forEach(field -> key.put("f" + key.size(), doc("$ifNull", List.of("$" + field, BsonNull.VALUE))));
        List<BsonDocument> buckets = source.collection(wanted.namespace())
                .aggregate(List.of(
                        doc("$sample", doc("size", shards * SAMPLES_PER_SHARD)),
                        doc("$project", doc("key", key)),
                        doc("$bucketAuto", doc("groupBy", "$key", "buckets", shards))))
                .collation(Collation.builder().locale("simple").build())
                .allowDiskUse(true)
                .into(new ArrayList<>());
        return buckets.stream()
                .skip(1)
                .map(bucket -> bucket.getDocument("_id").getDocument("min"))
                .filter(values -> values.values().stream().noneMatch(BsonValue::isArray))
                .map(values -> {
                    BsonDocument point = doc();
                    wanted.placement()
                            .key()
                            .keySet()
                            .forEach(field -> point.put(field, values.get("f" + point.size(), new BsonMinKey())));
                    return point;
                })
                .toList();
    }
}
