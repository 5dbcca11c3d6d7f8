package io.ostraka.sharding.config.collections;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.GlobalIndexEntry;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.sharding.catalog.GlobalIndexCatalog;
import io.ostraka.sharding.catalog.GlobalOption;
import io.ostraka.sharding.catalog.StoredGlobalIndex;
import io.ostraka.sharding.config.services.ConfigServices;
import io.ostraka.sharding.ddl.Distribution;
import io.ostraka.sharding.ddl.ShardCollection;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.jspecify.annotations.NullMarked;

/** Creates the collections that hold the entries of global indexes. */
@NullMarked
record EntryCollections(ConfigServices services) {
    private static final ShardKey ENTRY_KEY = ShardKey.parse(new BsonDocument("_id", new BsonInt32(1)));

    /** Shards the collection of entries, with one chunk on each eligible shard. */
    void create(Namespace namespace, StoredGlobalIndex index, Operation operation) {
        Namespace entries = index.entries();
        if (exists(entries)) {
            return;
        }
        List<ShardId> eligible = new GlobalOption(index.zone()).eligibleShards(services.catalog());
        List<Distribution.Home> homes = new ArrayList<>();
        for (int part = 1; part <= eligible.size(); part++) {
            homes.add(new Distribution.Home(
                    homes.isEmpty() ? ENTRY_KEY.bounds().min() : homes.getLast().max(),
                    part == eligible.size()
                            ? ENTRY_KEY.bounds().max()
                            : new BsonDocument("_id", GlobalIndexEntry.startOfPart(entries, part, eligible.size())),
                    List.of(eligible.get(part - 1))));
        }
        index.zoneRange().ifPresent(range -> services.store().commit(List.of(range)));
        ShardId primary = services.catalog()
                .database(namespace.database())
                .orElseThrow(
                        () -> ErrorCode.NAMESPACE_NOT_FOUND.because("Database '%s' was dropped", namespace.database()))
                .primary();
        ShardCollection sharding = new ShardCollection(new ShardCollection.Request(
                entries,
                ENTRY_KEY,
                Set.of(),
                Stream.concat(Stream.of(primary), eligible.stream()).distinct().toList(),
                1,
                homes,
                services.ids().objectId(),
                services.store().tick(),
                services.clock().wallMillis()));
        try {
            var _ = services.driver()
                    .run(
                            sharding,
                            () -> {
                                if (exists(entries)
                                        || new GlobalIndexCatalog(services.catalog())
                                                .find(namespace, index)
                                                .isEmpty()) {
                                    throw ErrorCode.MIGRATION_CONFLICT.because(
                                            "'%s' was dropped or renamed during the operation", namespace);
                                }
                                return sharding;
                            },
                            operation);
        } catch (CommandException error) {
            // Several routers can request the entries of an ID index at once.
            if (!exists(entries)) {
                throw error;
            }
        }
    }

    private boolean exists(Namespace entries) {
        return services.catalog().collection(entries).isPresent();
    }
}
