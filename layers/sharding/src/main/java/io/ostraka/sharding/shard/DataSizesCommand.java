package io.ostraka.sharding.shard;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.view.View;
import io.ostraka.node.view.Views;
import io.ostraka.sharding.protocol.ChunkRequests.DataSizesRequest;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** Reports a shard's owned bytes per collection and its free disk space to the balancer. */
@NullMarked
public final class DataSizesCommand {
    private DataSizesCommand() {}

    public static Command<?> of(Views views, LongSupplier freeBytes, BooleanSupplier fsyncLocked) {
        return CommandSpec.internal(DataSizesRequest.NAME, CommandRequirements.Kind.READ, DataSizesRequest::parse)
                .handle((_, _) -> sizes(views)
                        .append("freeBytes", new BsonInt64(freeBytes.getAsLong()))
                        .append("fsyncLocked", BsonBoolean.valueOf(fsyncLocked.getAsBoolean())));
    }

    private static BsonDocument sizes(Views views) {
        BsonDocument bytes = new BsonDocument();
        BsonArray withoutKeyIndex = new BsonArray();
        BsonDocument untrackedBuilds = new BsonDocument();
        try (View view = views.open()) {
            for (CollectionEntry entry : view.catalog().all()) {
                if (entry.ownership().isPresent()) {
                    String name = entry.namespace().toString();
                    bytes.put(name, new BsonInt64(view.totals(entry).ownedBytes()));
                    // A shard without chunks gets the indexes when it receives one.
                    if (!entry.ownership().get().owned().isEmpty()
                            && KeyIndex.of(entry, entry.ownership().get().key()).isEmpty()) {
                        withoutKeyIndex.add(new BsonString(name));
                    }
                } else {
                    List<BsonString> building = entry.indexes().stream()
                            .filter(index -> !index.isReady())
                            .map(index -> new BsonString(index.name()))
                            .toList();
                    if (!building.isEmpty()) {
                        untrackedBuilds.put(entry.namespace().toString(), new BsonArray(building));
                    }
                }
            }
        }
        return new BsonDocument("bytes", bytes)
                .append("withoutKeyIndex", withoutKeyIndex)
                .append("untrackedBuilds", untrackedBuilds);
    }
}
