package io.ostraka.router.monitor;

import static io.ostraka.router.monitor.Replies.list;
import static io.ostraka.router.monitor.Replies.section;
import static io.ostraka.router.monitor.Replies.text;

import io.ostraka.command.diagnosis.ShellText;
import io.ostraka.core.bson.ValueOrder;
import io.ostraka.core.placement.GlobalIndex;
import io.ostraka.core.placement.IdHash;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.router.routing.RoutingCache;
import io.ostraka.router.target.BroadcastShapes;
import io.ostraka.router.target.GlobalIndexCost;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** Adds the commands that end a broadcast to the shapes of one {@code broadcastQueries} reply. Single use. */
@NullMarked
final class BroadcastRemedies {
    private record Layout(boolean zoned, List<BsonDocument> indexes, String indexCost) {}

    private final ClusterProbe probe;
    private final Map<Namespace, Layout> layouts = new HashMap<>();

    BroadcastRemedies(ClusterProbe probe) {
        this.probe = probe;
    }

    /** Whether a document of {@code config.collections} has got a global index that targets a shape. */
    static boolean isIndexed(BsonDocument shape, BsonDocument collection) {
        BsonDocument suggested = section(shape, BroadcastShapes.INDEX_KEY);
        for (BsonDocument index : list(collection, GlobalIndex.FIELD)) {
            BsonDocument spec = section(index, "spec");
            if (text(index, "state").equalsIgnoreCase("ready")
                    && !index.containsKey(IdHash.SECRET)
                    && !spec.containsKey("partialFilterExpression")
                    && hasKey(spec, suggested)) {
                return true;
            }
        }
        return false;
    }

    /** Compares the order of the fields too, which equal documents need not share. */
    private static boolean hasKey(BsonDocument index, BsonDocument key) {
        return ValueOrder.equal(section(index, "key"), key);
    }

    void addTo(BsonDocument shape) {
        String namespace = text(shape, "ns");
        String remedy = Replies.flag(shape, "unfiltered")
                ? "No shard key can target an empty filter. Add a condition, or run the query less often."
                : "If the query cannot change, compare other shard keys.";
        shape.append("remedy", new BsonString(remedy))
                .append(
                        "remedyCommand",
                        new BsonString(Replies.adminCommand(new Document("shardKeyReport", namespace))));
        if (shape.get(BroadcastShapes.INDEX_KEY) instanceof BsonDocument key) {
            addGlobalIndex(shape, Namespace.parse(namespace), key);
        }
    }

    /** An ordinary index becomes global only if the command repeats its name and options. */
    private void addGlobalIndex(BsonDocument shape, Namespace namespace, BsonDocument key) {
        Layout layout = layouts.computeIfAbsent(namespace, this::load);
        BsonDocument options = new BsonDocument("name", new BsonString(String.join("_1_", key.keySet()) + "_1"));
        for (BsonDocument index : layout.indexes()) {
            if (hasKey(index, key)) {
                options = index.clone();
                options.keySet().removeAll(Set.of("v", "key", "hidden", "global"));
            }
        }
        BsonValue global = layout.zoned() ? new BsonDocument("zone", new BsonString("ZONE")) : BsonBoolean.TRUE;
        options.append("storageEngine", new BsonDocument("ostraka", new BsonDocument("global", global)));
        String remedy = "A global index would target it. " + layout.indexCost()
                + (layout.zoned() ? " Replace ZONE with the zone that may hold all of its entries." : "");
        shape.append("globalIndexRemedy", new BsonString(remedy))
                .append("globalIndexCommand", new BsonString(ShellText.createIndex(namespace, key, options)));
    }

    private Layout load(Namespace namespace) {
        ShardId owner = Collections.min(probe.table(namespace).shards());
        Document request = new Document("listIndexes", namespace.collection());
        BsonDocument reply = probe.primary(owner)
                .flatMap(host -> probe.call(host, namespace.database(), request))
                .orElseGet(BsonDocument::new);
        RoutingCache cache = probe.services.cache();
        return new Layout(
                probe.count("tags", new Document("ns", namespace.toString())) > 0,
                list(section(reply, "cursor"), "firstBatch"),
                GlobalIndexCost.describe(cache.get(namespace, probe.operation), cache, probe.operation));
    }
}
