package io.ostraka.sharding.config.services;

import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Ids;
import io.ostraka.sharding.catalog.CatalogStore;
import io.ostraka.sharding.catalog.Changelog;
import io.ostraka.sharding.catalog.ChunkSplits;
import io.ostraka.sharding.catalog.ClusterCatalog;
import io.ostraka.sharding.catalog.CollectionChanges;
import io.ostraka.sharding.catalog.DatabaseRow;
import io.ostraka.sharding.catalog.MovePlans;
import io.ostraka.sharding.catalog.Reshardings;
import io.ostraka.sharding.ddl.CoordinatorDriver;
import io.ostraka.sharding.lock.LockRequest;
import io.ostraka.sharding.lock.LockTable;
import io.ostraka.sharding.remote.ShardCaller;
import java.util.Optional;
import java.util.function.Supplier;
import org.bson.BsonDocument;

/**
 * The parts of a config server that its commands work with.
 *
 * @param direct runs a command on a server that is no shard yet: address, command, deadline, for {@code addShard}
 */
public record ConfigServices(
        CatalogStore store,
        ClusterCatalog catalog,
        CollectionChanges changes,
        Reshardings reshardings,
        ChunkSplits splits,
        MovePlans plans,
        Changelog changelog,
        ShardingSettings settings,
        CoordinatorDriver driver,
        MigrationRunner moves,
        ShardCaller shards,
        CollectionLookup lookup,
        CollectionTracker tracker,
        CollectionDrops drops,
        Direct direct,
        Clock clock,
        Ids ids) {

    public LockTable locks() {
        return catalog.locks();
    }

    /** Returns a database, creating it if needed. Waits for an unfinished drop, which would remove the new data too. */
    public DatabaseRow createDatabase(String name, Optional<ShardId> primary, Operation operation) {
        while (true) {
            Optional<DatabaseRow> database = catalog.createDatabaseIf(name, primary, () -> {
                primary.ifPresent(catalog::taker);
                return driver.unfinishedDrop(name).isEmpty();
            });
            if (database.isPresent()) {
                return database.get();
            }
            driver.unfinishedDrop(name).ifPresent(drop -> driver.awaitFinished(drop, operation));
            operation.checkAlive();
        }
    }

    /** Runs a change of the shards or their zones while no other one runs. Not reentrant. */
    public <T> T withShardsLocked(Operation operation, Supplier<T> change) {
        return locks().with(LockRequest.topologyChange(operation.command()), operation, change);
    }

    /** Speaks to a process by its address. */
    public interface Direct {
        /** @throws io.ostraka.core.error.CommandException what it replied, or 6 if it cannot be reached */
        BsonDocument call(String address, String database, BsonDocument command, Deadline deadline);
    }
}
