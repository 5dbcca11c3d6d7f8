package io.ostraka.sharding.config.collections;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.query.index.ShardedUniqueness;
import io.ostraka.sharding.catalog.CollectionRow;
import io.ostraka.sharding.catalog.GlobalIndexCatalog;
import io.ostraka.sharding.catalog.GlobalOption;
import io.ostraka.sharding.catalog.StoredGlobalIndex;
import io.ostraka.sharding.config.resharding.UniqueIndexes;
import io.ostraka.sharding.config.services.ConfigServices;
import io.ostraka.sharding.lock.LockRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Applies {@code globalUniqueIndexes} to a collection that is already sharded. Thread-safe. */
@NullMarked
public final class GlobalUniqueIndexes implements UniqueIndexes {
    private final ConfigServices services;
    private final GlobalIndexService jobs;

    public GlobalUniqueIndexes(ConfigServices services, GlobalIndexService jobs) {
        this.services = services;
        this.jobs = jobs;
    }

    @Override
    public boolean needConversion(CollectionRow collection, ShardKey key, Operation operation) {
        return !unenforced(collection, key, services.lookup().localIndexes(collection, operation))
                .isEmpty();
    }

    private static List<BsonDocument> unenforced(CollectionRow collection, ShardKey key, List<BsonDocument> local) {
        List<BsonDocument> found = new ArrayList<>();
        for (BsonDocument spec : local) {
            IndexDefinition index = IndexDefinition.parse(RawDocument.of(spec));
            if (ShardedUniqueness.needsGlobal(index, key)
                    && collection.globalIndexes().stream()
                            .noneMatch(global -> global.name().equals(index.name()))) {
                StoredGlobalIndex.checkConvertible(index);
                found.add(spec);
            }
        }
        return found;
    }

    @Override
    public CollectionRow convert(CollectionRow collection, ShardKey key, GlobalOption setting, Operation operation) {
        Namespace namespace = collection.namespace();
        setting.check(services.catalog(), namespace);
        List<StoredGlobalIndex> all = new ArrayList<>();
        if (!needConversion(current(collection), key, operation)) {
            all.addAll(current(collection).globalIndexes());
        } else {
            try (var _ =
                    services.locks().acquire(LockRequest.modification(operation.command(), namespace), operation)) {
                List<BsonDocument> local = services.lookup().localIndexes(current(collection), operation);
                new GlobalIndexCatalog(services.catalog()).update(namespace, row -> {
                    all.addAll(row.globalIndexes());
                    for (BsonDocument spec : unenforced(row, key, local)) {
                        all.add(StoredGlobalIndex.create(
                                namespace,
                                services.ids().objectId().toHexString(),
                                spec,
                                StoredGlobalIndex.State.PREPARING,
                                setting.zone()));
                    }
                    return all;
                });
            }
        }
        for (StoredGlobalIndex index : all) {
            if (index.has(StoredGlobalIndex.DROP)) {
                var _ = jobs.awaitSettled(namespace, index, operation);
            } else {
                jobs.awaitBuilt(namespace, index, operation);
            }
        }
        store(current(collection), Optional.of(setting));
        return current(collection);
    }

    void store(CollectionRow collection, Optional<GlobalOption> setting) {
        if (!collection.globalUniqueIndexes().equals(setting)) {
            var _ = services.changes().edit(collection.namespace(), row -> GlobalOption.putSetting(row, setting));
        }
    }

    private CollectionRow current(CollectionRow collection) {
        return services.catalog()
                .collection(collection.namespace())
                .filter(now -> now.uuid().equals(collection.uuid())
                        && now.key().equals(collection.key())
                        && !now.isUnsplittable())
                .orElseThrow(() -> ErrorCode.CONFLICTING_OPERATION_IN_PROGRESS.because(
                        "'%s' was resharded or dropped during the operation. Retry the operation.",
                        collection.namespace()));
    }
}
