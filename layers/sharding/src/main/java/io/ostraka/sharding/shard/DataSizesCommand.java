package io.ostraka.sharding.shard;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.catalog.CollectionTrait;
import io.ostraka.node.layout.ShardKeyIndex;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.sharding.protocol.ChunkRequests.DataSizesRequest;
import io.ostraka.sharding.protocol.MigrationReplies.DataSizesReply;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;

/** Reports a shard's owned bytes per collection, its free disk space and its capacity for migrations to the balancer. */
@NullMarked
public final class DataSizesCommand {
    private DataSizesCommand() {}

    public static Command<?> of(
            Snapshots snapshots, LongSupplier freeBytes, BooleanSupplier fsyncLocked, IntSupplier maxMigrations) {
        return CommandSpec.internal(DataSizesRequest.NAME, CommandRequirements.Kind.READ, DataSizesRequest::parse)
                .handle((_, _) -> sizes(
                                snapshots, freeBytes.getAsLong(), fsyncLocked.getAsBoolean(), maxMigrations.getAsInt())
                        .toBson());
    }

    private static DataSizesReply sizes(Snapshots snapshots, long freeBytes, boolean fsyncLocked, int maxMigrations) {
        Map<String, Long> bytes = new LinkedHashMap<>();
        List<String> withoutKeyIndex = new ArrayList<>();
        List<String> expiring = new ArrayList<>();
        Map<String, List<String>> untrackedBuilds = new LinkedHashMap<>();
        try (Snapshot snapshot = snapshots.open()) {
            for (CollectionEntry entry : snapshot.catalog().all(CollectionTrait.TRACKED)) {
                String name = entry.namespace().toString();
                bytes.put(name, snapshot.totals(entry).ownedBytes());
                // A shard without chunks gets the indexes when it receives one.
                if (!entry.ownership().get().owned().isEmpty()
                        && ShardKeyIndex.choose(entry, entry.ownership().get().key())
                                .isEmpty()) {
                    withoutKeyIndex.add(name);
                }
            }
            for (CollectionEntry entry : snapshot.catalog().all(CollectionTrait.EXPIRING)) {
                if (entry.ownership().isPresent()) {
                    expiring.add(entry.namespace().toString());
                }
            }
            for (CollectionEntry entry : snapshot.catalog().all(CollectionTrait.BUILDING_INDEX)) {
                if (entry.ownership().isEmpty()) {
                    List<String> building = entry.indexes().stream()
                            .filter(index -> !index.isReady())
                            .map(index -> index.name())
                            .toList();
                    untrackedBuilds.put(entry.namespace().toString(), building);
                }
            }
        }
        return new DataSizesReply(
                bytes, withoutKeyIndex, untrackedBuilds, freeBytes, fsyncLocked, maxMigrations, expiring);
    }
}
