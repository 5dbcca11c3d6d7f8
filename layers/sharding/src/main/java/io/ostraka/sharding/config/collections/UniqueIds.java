package io.ostraka.sharding.config.collections;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.command.transaction.GlobalIndexRequests.CreateEntriesRequest;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.IdHash;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.query.collation.Collation;
import io.ostraka.query.plan.GlobalIndexBounds;
import io.ostraka.sharding.catalog.CollectionRow;
import io.ostraka.sharding.catalog.GlobalIndexCatalog;
import io.ostraka.sharding.catalog.StoredGlobalIndex;
import io.ostraka.sharding.config.resharding.IdUniqueness;
import io.ostraka.sharding.config.services.ConfigServices;
import io.ostraka.sharding.lock.LockRequest;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** Adds and removes the ID indexes of sharded collections, as their shard keys and the option {@code uniqueIds} require. Thread-safe. */
@NullMarked
public final class UniqueIds implements IdUniqueness {
    private final ConfigServices services;
    private final GlobalIndexService jobs;
    private final GlobalIndexCatalog catalog;

    public UniqueIds(ConfigServices services, GlobalIndexService jobs) {
        this.services = services;
        this.jobs = jobs;
        catalog = new GlobalIndexCatalog(services.catalog());
    }

    @Override
    public void check(Optional<Boolean> option, Namespace namespace, boolean timeSeries) {
        if (timeSeries && option.orElse(false)) {
            throw ErrorCode.INVALID_OPTIONS.because(
                    "Time series '%s' cannot have unique _id values. Omit uniqueIds.", namespace);
        }
    }

    @Override
    public boolean wouldChange(CollectionRow collection, ShardKey key, Optional<Boolean> option) {
        return option.filter(unique -> unique == collection.allowsRepeatedIds()).isPresent()
                || (isWanted(collection, key, option) && collection.idIndexes().isEmpty());
    }

    private boolean isWanted(CollectionRow collection, ShardKey key, Optional<Boolean> option) {
        return option.orElse(!collection.allowsRepeatedIds()) && collection.needsIdIndex(key);
    }

    @Override
    public CollectionRow apply(CollectionRow collection, ShardKey key, Optional<Boolean> option, Operation operation) {
        Namespace namespace = collection.namespace();
        if (!option.orElse(true)) {
            var _ = services.changes().edit(namespace, row -> row.put(IdHash.OPTION, BsonBoolean.FALSE));
            if (!current(collection).idIndexes().isEmpty()) {
                services.locks().with(LockRequest.globalIndexChange(namespace), operation, () -> {
                    drop(namespace, _ -> true);
                    return true;
                });
                await(namespace, operation);
            }
            return current(collection);
        }
        if (isWanted(collection, key, option)) {
            build(collection, operation);
        }
        if (option.isPresent() && collection.allowsRepeatedIds()) {
            var _ = services.changes().edit(namespace, row -> row.remove(IdHash.OPTION));
        }
        return current(collection);
    }

    /** Waits for the builds and drops of a collection's ID indexes. */
    void await(Namespace namespace, Operation operation) {
        for (StoredGlobalIndex index : services.catalog()
                .collection(namespace)
                .map(CollectionRow::idIndexes)
                .orElse(List.of())) {
            jobs.awaitSettled(namespace, index, operation).ifPresent(error -> {
                throw explain(namespace, error);
            });
        }
    }

    private static CommandException explain(Namespace namespace, CommandException error) {
        return error.code() != ErrorCode.DUPLICATE_KEY
                ? error
                : ErrorCode.DUPLICATE_KEY
                        .because(
                                "%s. Several documents have this _id, and validate lists the others. Delete or replace them, or repeat the command with uniqueIds: false to let shards of %s repeat an _id.",
                                error.getMessage(), namespace)
                        .with(error.extra());
    }

    private void build(CollectionRow collection, Operation operation) {
        Namespace namespace = collection.namespace();
        await(namespace, operation);
        if (!current(collection).idIndexes().isEmpty()) {
            setProvisional(namespace, false);
            return;
        }
        // Earlier releases could shard a capped collection, which allows no transactions.
        if (BsonBoolean.TRUE.equals(
                services.lookup().shape(collection, operation).options().get("capped"))) {
            return;
        }
        try (var _ = services.locks().acquire(LockRequest.modification(operation.command(), namespace), operation)) {
            var _ = current(collection);
            catalog.update(
                    namespace,
                    row -> row.idIndexes().isEmpty() ? withNewIndex(row, row.globalIndexes()) : row.globalIndexes());
        }
        await(namespace, operation);
        if (current(collection).idIndexes().isEmpty()) {
            throw ErrorCode.INDEX_BUILD_ABORTED.because(
                    "The _id values of '%s' were not made unique, because the build failed or was aborted. Retry the operation.",
                    namespace);
        }
    }

    /** Returns an index that has yet to be built. */
    StoredGlobalIndex newIndex(CollectionRow collection) {
        return StoredGlobalIndex.ofIds(
                collection, services.ids().objectId(), services.ids().uuid(), /* complete= */ false);
    }

    private List<StoredGlobalIndex> withNewIndex(CollectionRow collection, List<StoredGlobalIndex> others) {
        return Stream.concat(others.stream(), Stream.of(newIndex(collection))).toList();
    }

    @Override
    public void release(Namespace namespace) {
        if (services.catalog()
                .collection(namespace)
                .filter(row -> !row.idIndexes().isEmpty() && !row.needsIdIndex(row.key()))
                .isPresent()) {
            setProvisional(namespace, true);
        }
    }

    private void setProvisional(Namespace namespace, boolean provisional) {
        change(
                namespace,
                index -> index.has(StoredGlobalIndex.PROVISIONAL) != provisional,
                StoredGlobalIndex.PROVISIONAL,
                provisional);
    }

    private void drop(Namespace namespace, Predicate<StoredGlobalIndex> which) {
        change(namespace, which, StoredGlobalIndex.DROP, true);
    }

    private void change(Namespace namespace, Predicate<StoredGlobalIndex> which, String flag, boolean value) {
        catalog.update(
                namespace,
                row -> row.globalIndexes().stream()
                        .map(index -> index.isIdIndex() && which.test(index)
                                ? index.with(flag, BsonBoolean.valueOf(value))
                                : index)
                        .toList());
    }

    /** Drops an index that no shard key needs any more, and replaces one whose collation keys are from another ICU version. */
    void maintain(CollectionRow collection) {
        List<StoredGlobalIndex> indexes = collection.idIndexes();
        if (indexes.isEmpty() || !indexes.stream().allMatch(StoredGlobalIndex::isSettled)) {
            return;
        }
        Namespace namespace = collection.namespace();
        StoredGlobalIndex oldest = indexes.getFirst();
        BsonString version = new BsonString(Collation.VERSION);
        Runnable step;
        if (indexes.size() > 1) {
            step = () -> drop(namespace, index -> index.entries().equals(oldest.entries()));
        } else if (oldest.has(StoredGlobalIndex.PROVISIONAL) && !collection.needsIdIndex(collection.key())) {
            step = () -> drop(namespace, index -> index.has(StoredGlobalIndex.PROVISIONAL));
        } else if (!GlobalIndexBounds.hasCurrentKeys(oldest.toPublished())
                && !version.equals(oldest.document().get(StoredGlobalIndex.REBUILT_FOR))) {
            // If the rebuild meets a duplicate, the old index stays, and still rejects identical values.
            step = () -> catalog.update(
                    namespace,
                    row -> withNewIndex(
                            row,
                            row.globalIndexes().stream()
                                    .map(index -> index.isIdIndex()
                                            ? index.with(StoredGlobalIndex.REBUILT_FOR, version)
                                            : index)
                                    .toList()));
        } else {
            return;
        }
        // A resharding and a retained layout hold this lock.
        services.locks().tryAcquire(LockRequest.globalIndexChange(namespace)).ifPresent(lock -> {
            try (lock) {
                if (services.catalog().collection(namespace).equals(Optional.of(collection))) {
                    step.run();
                }
            }
        });
    }

    private CollectionRow current(CollectionRow collection) {
        return services.catalog()
                .collection(collection.namespace())
                .filter(now -> now.uuid().equals(collection.uuid()) && !now.isUnsplittable())
                .orElseThrow(() -> ErrorCode.CONFLICTING_OPERATION_IN_PROGRESS.because(
                        "'%s' was resharded or dropped during the operation. Retry the operation.",
                        collection.namespace()));
    }

    public Command<?> createEntriesCommand() {
        return CommandSpec.internal(
                        CreateEntriesRequest.NAME, CommandRequirements.Kind.WRITE, CreateEntriesRequest::parse)
                .handle((request, operation) -> {
                    services.catalog().collection(request.namespace()).stream()
                            .flatMap(row -> row.idIndexes().stream())
                            .filter(index -> index.entries().equals(request.entries())
                                    && index.state() != StoredGlobalIndex.State.REMOVING)
                            .forEach(index ->
                                    new EntryCollections(services).create(request.namespace(), index, operation));
                    return new BsonDocument();
                });
    }
}
