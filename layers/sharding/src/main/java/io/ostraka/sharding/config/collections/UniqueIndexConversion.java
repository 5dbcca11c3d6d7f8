package io.ostraka.sharding.config.collections;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.query.value.Values;
import io.ostraka.sharding.catalog.CollectionRow;
import io.ostraka.sharding.catalog.GlobalIndexCatalog;
import io.ostraka.sharding.catalog.GlobalOption;
import io.ostraka.sharding.catalog.StoredGlobalIndex;
import io.ostraka.sharding.config.services.ConfigServices;
import io.ostraka.sharding.lock.LockRequest;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonDouble;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** Runs {@code collMod} with {@code prepareUnique} or {@code unique} on an index that is, or must become, global. Single use. */
@NullMarked
final class UniqueIndexConversion {
    private static final Set<String> COMMAND_FIELDS = Set.of("collMod", "collectionUUID", "index", "dryRun");

    private final ConfigServices services;
    private final GlobalIndexService jobs;
    private final GlobalIndexCatalog catalog;
    private final CollectionRow collection;
    private final Namespace namespace;
    private final IndexDefinition local;
    private final Operation operation;

    UniqueIndexConversion(
            ConfigServices services,
            GlobalIndexService jobs,
            CollectionRow collection,
            IndexDefinition local,
            Operation operation) {
        this.services = services;
        this.jobs = jobs;
        this.collection = collection;
        this.local = local;
        this.operation = operation;
        catalog = new GlobalIndexCatalog(services.catalog());
        namespace = collection.namespace();
    }

    static BsonDocument collMod(Namespace namespace, String index, String option, boolean value) {
        return new BsonDocument("collMod", new BsonString(namespace.collection()))
                .append(
                        "index",
                        new BsonDocument("name", new BsonString(index)).append(option, BsonBoolean.valueOf(value)));
    }

    /** Returns {@code {replies: {shard: reply}}}. */
    BsonDocument run(BsonDocument command) {
        BsonDocument change = command.getDocument("index");
        if (change.size() > 2 || !COMMAND_FIELDS.containsAll(command.keySet())) {
            throw ErrorCode.INVALID_OPTIONS.because(
                    "collMod cannot combine unique or prepareUnique of global index %s with other changes",
                    local.name());
        }
        global(collection).ifPresent(StoredGlobalIndex::checkModifiable);
        BsonDocument reply = new BsonDocument();
        if (!local.unique() && change.containsKey("unique")) {
            boolean dryRun = Values.isTrue(command.get("dryRun", BsonBoolean.FALSE));
            makeUnique(dryRun);
            if (!dryRun) {
                reply.put("unique_new", BsonBoolean.TRUE);
            }
        } else if (!local.unique()) {
            boolean wanted = Values.isTrue(change.get("prepareUnique"));
            if (wanted != (local.uniqueness() == IndexDefinition.Uniqueness.PREPARED)) {
                setPrepared(wanted);
                reply.append("prepareUnique_old", BsonBoolean.valueOf(!wanted))
                        .append("prepareUnique_new", BsonBoolean.valueOf(wanted));
            }
        }
        BsonDocument replies = new BsonDocument();
        services.catalog()
                .table(namespace)
                .ifPresent(table -> table.shards()
                        .forEach(
                                shard -> replies.put(shard.name(), reply.clone().append("ok", new BsonDouble(1)))));
        return new BsonDocument("replies", replies);
    }

    private Optional<StoredGlobalIndex> global(CollectionRow row) {
        return row.globalIndexes().stream()
                .filter(index -> index.name().equals(local.name()))
                .findFirst();
    }

    /** Entries that enforce uniqueness have other IDs, so those of an existing global index are dropped in both directions. */
    private void setPrepared(boolean prepared) {
        Optional<StoredGlobalIndex> existing = global(collection);
        GlobalOption placement = existing.map(index -> new GlobalOption(index.zone()))
                .or(collection::globalUniqueIndexes)
                .orElseThrow();
        if (prepared) {
            StoredGlobalIndex.checkKind(local);
            placement.check(services.catalog(), namespace);
        }
        existing.ifPresent(index -> {
            catalog.update(
                    namespace,
                    index,
                    current -> current.with(StoredGlobalIndex.DROP, BsonBoolean.TRUE)
                            .with(StoredGlobalIndex.DROP_LOCAL, BsonBoolean.FALSE));
            var _ = jobs.awaitSettled(namespace, index, operation);
        });
        if (!prepared) {
            return;
        }
        StoredGlobalIndex index = StoredGlobalIndex.create(
                        namespace,
                        services.ids().objectId().toHexString(),
                        local.withUniqueness(IndexDefinition.Uniqueness.PREPARED)
                                .toDocument()
                                .toBson(),
                        StoredGlobalIndex.State.PREPARING,
                        placement.zone())
                .with(StoredGlobalIndex.MODIFIES_LOCAL, BsonBoolean.TRUE);
        update(row -> {
            if (global(row).isPresent()) {
                throw ErrorCode.STALE_CONFIG.because("Index %s became global during the operation", local.name());
            }
            return Stream.concat(row.globalIndexes().stream(), Stream.of(index)).toList();
        });
        jobs.awaitBuilt(namespace, index, operation);
    }

    private void makeUnique(boolean dryRun) {
        StoredGlobalIndex index = global(collection)
                .filter(StoredGlobalIndex::isPrepared)
                .orElseThrow(() -> ErrorCode.INVALID_OPTIONS.because(
                        "Cannot make index unique with 'prepareUnique=false'. Run collMod to set it first."));
        update(row -> row.globalIndexes().stream()
                .map(each -> each.entries().equals(index.entries()) && each.isPrepared()
                        ? each.with(StoredGlobalIndex.CONVERTING, BsonBoolean.TRUE)
                                .with(StoredGlobalIndex.DRY_RUN, BsonBoolean.valueOf(dryRun))
                        : each)
                .toList());
        jobs.awaitSettled(namespace, index, operation).ifPresent(failure -> {
            throw failure.code() != ErrorCode.DUPLICATE_KEY
                    ? failure
                    : ErrorCode.CANNOT_CONVERT_INDEX_TO_UNIQUE
                            .because(
                                    "Cannot convert the index to unique. Remove the duplicates of this key, then retry: %s",
                                    failure.getMessage())
                            .with(failure.extra());
        });
        if (catalog.find(namespace, index)
                .filter(now -> dryRun || !now.isPrepared())
                .isEmpty()) {
            throw ErrorCode.INDEX_BUILD_ABORTED.because(
                    "Global index %s was dropped or modified during its conversion", local.name());
        }
    }

    private void update(Function<CollectionRow, List<StoredGlobalIndex>> change) {
        try (var _ = services.locks().acquire(LockRequest.modification("collMod", namespace), operation)) {
            catalog.update(namespace, row -> {
                if (!row.uuid().equals(collection.uuid()) || row.isUnsplittable()) {
                    throw ErrorCode.STALE_CONFIG.because(
                            "'%s' was resharded or dropped during the operation", namespace);
                }
                global(row).ifPresent(StoredGlobalIndex::checkModifiable);
                return change.apply(row);
            });
        }
    }
}
