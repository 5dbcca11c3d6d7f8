package io.ostraka.sharding.ddl;

import static io.ostraka.sharding.catalog.ClusterCatalog.COORDINATORS;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.node.write.NewDocument;
import io.ostraka.sharding.catalog.CatalogStore;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Reads and writes {@code config.coordinators}. Writes are retried until step-down. Thread-safe. */
@NullMarked
record CoordinatorStore(CatalogStore store, StepRunner runner) {
    private static final String RESHARDINGS = "reshardingOperations";

    List<Coordinator> all() {
        return store.find(COORDINATORS, new BsonDocument()).stream()
                .map(CoordinatorStore::parse)
                .toList();
    }

    Optional<Coordinator> get(BsonDocument id) {
        return store.get(COORDINATORS, id).map(CoordinatorStore::parse);
    }

    boolean contains(BsonDocument id) {
        return store.get(COORDINATORS, id).isPresent();
    }

    void put(Coordinator coordinator) {
        // The store has extra room for the two fields that a rollback changes.
        BsonDocument limited = coordinator.toBson();
        limited.remove("state");
        limited.remove("error");
        NewDocument.checkSize(RawDocument.of(limited), NewDocument.MAX_BYTES);
        runner.persist(() -> store.commit(documentsOf(coordinator)));
    }

    /** Deletes a finished coordinator, and stores its successor in the same write. */
    void remove(Coordinator coordinator) {
        List<CatalogStore.Change> changes = new ArrayList<>();
        changes.add(new CatalogStore.Change.Delete(COORDINATORS, coordinator.id()));
        coordinator
                .shown()
                .ifPresent(shown -> changes.add(new CatalogStore.Change.Delete(RESHARDINGS, shown.get("_id"))));
        coordinator.successor().ifPresent(next -> changes.addAll(documentsOf(next)));
        runner.persist(() -> store.commit(changes));
    }

    private static List<CatalogStore.Change> documentsOf(Coordinator coordinator) {
        List<CatalogStore.Change> changes = new ArrayList<>();
        changes.add(new CatalogStore.Change.Put(COORDINATORS, coordinator.toBson()));
        coordinator.shown().ifPresent(shown -> changes.add(new CatalogStore.Change.Put(RESHARDINGS, shown)));
        return changes;
    }

    private static Coordinator parse(BsonDocument stored) {
        String type = stored.getDocument("_id").getString("type").getValue();
        return switch (type) {
            case ShardCollection.TYPE -> ShardCollection.of(stored);
            case DropCollection.TYPE -> DropCollection.of(stored);
            case RenameCollection.TYPE -> RenameCollection.of(stored);
            case DropDatabase.TYPE -> DropDatabase.of(stored);
            case DropDatabaseSequence.TYPE -> DropDatabaseSequence.of(stored);
            case ReshardCollection.TYPE -> ReshardCollection.of(stored);
            case MovePrimary.TYPE -> MovePrimary.of(stored);
            case RefineShardKey.TYPE -> RefineShardKey.of(stored);
            case UntrackCollection.TYPE -> UntrackCollection.of(stored);
            case ChangeCollection.TYPE -> ChangeCollection.of(stored);
            default -> throw new IllegalStateException("config.coordinators holds unknown type " + type);
        };
    }
}
