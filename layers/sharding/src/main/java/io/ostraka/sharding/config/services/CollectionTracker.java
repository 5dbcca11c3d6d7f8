package io.ostraka.sharding.config.services;

import static io.ostraka.core.error.ErrorCode.COMMAND_NOT_SUPPORTED_ON_VIEW;
import static io.ostraka.core.error.ErrorCode.NAMESPACE_NOT_FOUND;

import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Ids;
import io.ostraka.sharding.catalog.CatalogStore;
import io.ostraka.sharding.catalog.ClusterCatalog;
import io.ostraka.sharding.ddl.CoordinatorDriver;
import io.ostraka.sharding.ddl.ShardCollection;
import io.ostraka.sharding.protocol.DdlReplies.UntrackedReply;
import io.ostraka.sharding.protocol.DdlRequests.UntrackedRequest;
import io.ostraka.sharding.protocol.ShardingOption;
import io.ostraka.sharding.remote.ShardCaller;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.jspecify.annotations.NullMarked;

/** Adds unsharded collections to the catalog, as one chunk that is never split, so that they can be moved or renamed. */
@NullMarked
public final class CollectionTracker {
    /** The shard key of a tracked, unsharded collection. */
    public static final ShardKey UNSHARDED_KEY = ShardKey.parse(new BsonDocument("_id", new BsonInt32(1)));

    private final ClusterCatalog catalog;
    private final CatalogStore store;
    private final CoordinatorDriver driver;
    private final ShardCaller shards;
    private final Clock clock;
    private final Ids ids;

    public CollectionTracker(
            ClusterCatalog catalog,
            CatalogStore store,
            CoordinatorDriver driver,
            ShardCaller shards,
            Clock clock,
            Ids ids) {
        this.catalog = catalog;
        this.store = store;
        this.driver = driver;
        this.shards = shards;
        this.clock = clock;
        this.ids = ids;
    }

    /** Tracks a collection that exists on the given shard. */
    public void track(Namespace namespace, ShardId shard, Operation operation) {
        UntrackedReply untracked = UntrackedReply.parse(
                shards.call(shard, listUntrackedRequest(namespace.database()), operation.deadline()));
        if (untracked.views().stream().anyMatch(view -> view.namespace().equals(namespace))) {
            throw COMMAND_NOT_SUPPORTED_ON_VIEW.because(
                    "Cannot move view '%s'. Views move with their database; use movePrimary.", namespace);
        }
        if (untracked.collections().stream()
                .noneMatch(collection -> collection.namespace().equals(namespace))) {
            throw NAMESPACE_NOT_FOUND.because("Collection '%s' does not exist", namespace);
        }
        ShardCollection coordinator = new ShardCollection(new ShardCollection.Request(
                namespace,
                UNSHARDED_KEY,
                Set.of(ShardingOption.SIMPLE_COLLATION, ShardingOption.UNSPLITTABLE),
                List.of(shard),
                1,
                List.of(),
                ids.objectId(),
                store.tick(),
                clock.wallMillis()));
        var _ = driver.run(coordinator, operation);
    }

    /** Returns the command that lists the untracked collections and the views of a database on a shard. */
    public BsonDocument listUntrackedRequest(String database) {
        List<String> tracked = catalog.collections(Optional.of(database)).stream()
                .map(row -> row.namespace().toString())
                .toList();
        return new UntrackedRequest(database, tracked).toBson();
    }
}
