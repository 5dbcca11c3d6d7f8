package io.ostraka.router.command;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.MessageJson;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.GlobalIndex;
import io.ostraka.query.plan.GlobalIndexBounds;
import io.ostraka.router.plan.ShardSelection;
import io.ostraka.router.routing.Routing;
import io.ostraka.router.routing.RoutingCache;
import io.ostraka.router.target.GlobalIndexCost;
import io.ostraka.router.target.Targeter;
import java.util.List;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** Describes for {@code explain} how a plan's shards were selected. */
@NullMarked
final class TargetingExplanation {
    /** Accompanies every suggestion of a global index, because a routing table does not show zones. */
    private static final String ZONE_NOTE = " If the collection has zones, the index needs a zone for its entries.";

    private TargetingExplanation() {}

    /** Returns the fields about a global index and the reason for a broadcast. */
    static BsonDocument of(
            ShardSelection selection, boolean mayUseGlobalIndex, RoutingCache cache, Operation operation) {
        BsonDocument fields = new BsonDocument();
        selection.lookup().ifPresent(lookup -> fields.append("globalIndexLookup", describe(selection, lookup)));
        selection.target().whyBroadcast().ifPresent(reason -> {
            boolean lacksIndex = mayUseGlobalIndex && selection.globalIndex().isEmpty();
            if (lacksIndex) {
                Targeter.suggestGlobalIndex(selection.routing(), selection.filter())
                        .ifPresent(key -> {
                            String cost = GlobalIndexCost.describe(selection.routing(), cache, operation);
                            fields.append("suggestedGlobalIndex", key)
                                    .append("globalIndexCost", new BsonString(cost + ZONE_NOTE));
                        });
            }
            fields.append("whyBroadcast", new BsonString(lacksIndex ? reason + partialIndexNote(selection) : reason));
        });
        return fields;
    }

    private static BsonDocument describe(ShardSelection selection, ShardSelection.IndexLookup lookup) {
        return new BsonDocument(
                        "indexName",
                        new BsonString(
                                selection.globalIndex().orElseThrow().index().name()))
                .append(
                        "indexShards",
                        new BsonArray(lookup.indexShards().stream()
                                .map(shard -> new BsonString(shard.name()))
                                .toList()))
                .append("entriesRead", new BsonInt32(lookup.entriesRead()));
    }

    /** Names a global index that only its partial filter keeps from serving the query. */
    private static String partialIndexNote(ShardSelection selection) {
        Routing routing = selection.routing();
        for (GlobalIndex index : routing.globalIndexes()) {
            BsonDocument spec = index.spec().toBson().clone();
            if (index.readable() && spec.remove("partialFilterExpression") instanceof BsonDocument partial) {
                GlobalIndex full =
                        new GlobalIndex(index.name(), RawDocument.of(spec), index.entries(), true, true, index.zone());
                if (GlobalIndexBounds.choose(
                                List.of(full), selection.filter(), routing.collation(selection.collation()))
                        .isPresent()) {
                    return "; global index '" + index.name() + "' is not used because its partial filter "
                            + MessageJson.of(partial) + " may exclude matches";
                }
            }
        }
        return "";
    }
}
