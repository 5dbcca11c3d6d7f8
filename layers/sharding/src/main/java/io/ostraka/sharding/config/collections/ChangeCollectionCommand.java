package io.ostraka.sharding.config.collections;

import static io.ostraka.core.error.ErrorCode.INDEX_NOT_FOUND;
import static io.ostraka.core.error.ErrorCode.STALE_CONFIG;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.command.request.CollectionUuid;
import io.ostraka.command.request.cluster.CatalogRequests.ChangeCollectionRequest;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardId;
import io.ostraka.query.search.SearchIndexChange;
import io.ostraka.sharding.catalog.ClusterCatalog;
import io.ostraka.sharding.catalog.CollectionChanges;
import io.ostraka.sharding.catalog.CollectionRow;
import io.ostraka.sharding.catalog.StoredGlobalIndex;
import io.ostraka.sharding.config.services.CollectionLookup;
import io.ostraka.sharding.ddl.ChangeCollection;
import io.ostraka.sharding.ddl.CoordinatorDriver;
import io.ostraka.sharding.lock.LockRequest;
import io.ostraka.sharding.protocol.DdlReplies.ChangeReply;
import io.ostraka.sharding.protocol.DdlReplies.ShapeReply;
import io.ostraka.sharding.protocol.IndexRequests.BuildIndexesRequest;
import io.ostraka.sharding.protocol.IndexRequests.ShapeRequest;
import io.ostraka.sharding.remote.ShardCaller;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * Changes the indexes or options of a tracked collection on all shards that own its chunks.
 *
 * <pre>
 * { _configsvrChangeCollection: "db.coll", epoch, timestamp, command: { createIndexes | dropIndexes | collMod: name, ... } }
 *   →  { replies: { shard: reply ... } }
 * </pre>
 *
 * Fails with StaleConfig if the router validated the command against another generation of the collection.
 */
@NullMarked
public final class ChangeCollectionCommand {
    private final ClusterCatalog catalog;
    private final CollectionChanges changes;
    private final CollectionLookup lookup;
    private final CoordinatorDriver driver;
    private final ShardCaller shards;
    private final GlobalIndexService globalIndexes;

    public ChangeCollectionCommand(
            ClusterCatalog catalog,
            CollectionChanges changes,
            CollectionLookup lookup,
            CoordinatorDriver driver,
            ShardCaller shards,
            GlobalIndexService globalIndexes) {
        this.catalog = catalog;
        this.changes = changes;
        this.lookup = lookup;
        this.driver = driver;
        this.shards = shards;
        this.globalIndexes = globalIndexes;
    }

    public Command<?> command() {
        return CommandSpec.internal(
                        ChangeCollectionRequest.NAME, CommandRequirements.Kind.WRITE, ChangeCollectionRequest::parse)
                .handle(this::run);
    }

    private BsonDocument run(ChangeCollectionRequest request, Operation operation) {
        CollectionRow row = catalog.collection(request.namespace())
                .filter(found -> found.generation().equals(request.generation()))
                .orElseThrow(() -> STALE_CONFIG.because(
                        "'%s' was resharded or dropped during the operation", request.namespace()));
        if (request.command().get(CollectionUuid.FIELD) instanceof BsonBinary uuid) {
            lookup.checkUuid(request.namespace(), Optional.of(uuid.asUuid()), operation);
        }
        StoredGlobalIndex.checkNotEntries(row.namespace());
        return globalIndexes
                .ddl(row, operation)
                .run(
                        request.command(),
                        command -> SearchIndexChange.isOne(command)
                                ? changeSearchIndexes(row, command, operation)
                                : runOnShards(
                                        command.equals(request.command())
                                                        && !command.getFirstKey()
                                                                .equals("createIndexes")
                                                ? row
                                                : current(row),
                                        command,
                                        operation));
    }

    /** Returns a collection whose generation may have changed with its global indexes, but not for another reason. */
    private CollectionRow current(CollectionRow row) {
        return catalog.collection(row.namespace())
                .filter(now -> now.uuid().equals(row.uuid())
                        && now.key().equals(row.key())
                        && now.isUnsplittable() == row.isUnsplittable())
                .orElseThrow(() ->
                        STALE_CONFIG.because("'%s' was resharded or dropped during the operation", row.namespace()));
    }

    static ChangeCollection.Request request(CollectionRow row, BsonDocument command) {
        return new ChangeCollection.Request(
                row.namespace(), row.uuid(), row.generation(), row.key(), !row.isUnsplittable(), command);
    }

    private BsonDocument runOnShards(CollectionRow row, BsonDocument command, Operation operation) {
        boolean aborted = command.getFirstKey().equals("dropIndexes")
                && driver.abortBuild(row.namespace(), droppedIndexes(command), operation);
        ChangeCollection change = new ChangeCollection(request(row, command));
        try {
            return driver.run(
                            change,
                            () -> {
                                GlobalIndexDdl.checkLocalChange(current(row), command);
                                return change;
                            },
                            operation)
                    .clone();
        } catch (CommandException e) {
            if (aborted && e.code() == INDEX_NOT_FOUND) {
                return new BsonDocument("replies", new BsonDocument()); // It was only being built.
            }
            if (e.code() == ErrorCode.RESHARD_COLLECTION_IN_PROGRESS
                    && command.getFirstKey().equals("createIndexes")) {
                return catalog.locks()
                        .with(
                                LockRequest.indexComparison(row.namespace()),
                                operation,
                                () -> confirmIndexes(row, command, operation))
                        .orElseThrow(() -> e);
            }
            throw e;
        }
    }

    /** Repeating a definition also succeeds during a resharding, because applications create their indexes at startup. */
    private BsonDocument changeSearchIndexes(CollectionRow row, BsonDocument command, Operation operation) {
        SearchIndexChange change = new SearchIndexChange(row.namespace(), command);
        Optional<CommandException> resharding = Optional.empty();
        try {
            BsonDocument reply = runOnShards(row, command, operation);
            if (!command.getFirstKey().equals(SearchIndexChange.CREATE)) {
                return reply;
            }
        } catch (CommandException e) {
            if (e.code() != ErrorCode.RESHARD_COLLECTION_IN_PROGRESS) {
                throw e;
            }
            resharding = Optional.of(e);
        }
        ShardId owner =
                changes.owners(row.namespace(), row.generation()).iterator().next();
        BsonDocument options = ShapeReply.parse(shards.call(
                        owner, new ShapeRequest(row.namespace(), row.uuid()).toBson(), operation.deadline()))
                .options();
        if (resharding.isPresent() && !change.applyTo(options).equals(options)) {
            throw resharding.get();
        }
        return new BsonDocument("replies", new BsonDocument(owner.name(), change.reply(options)));
    }

    /** The index names in a {@code dropIndexes} command; empty if it does not select by name. */
    private static Optional<List<String>> droppedIndexes(BsonDocument command) {
        BsonValue selector = Objects.requireNonNull(command.get("index"));
        if (selector.isArray()) {
            return Optional.of(selector.asArray().stream()
                    .map(name -> name.asString().getValue())
                    .toList());
        }
        return selector.isString() && !selector.asString().getValue().equals("*")
                ? Optional.of(List.of(selector.asString().getValue()))
                : Optional.empty();
    }

    /**
     * Handles a {@code createIndexes} whose index names all exist, so that applications can start during a resharding. Shards
     * then only compare the definitions.
     */
    private Optional<BsonDocument> confirmIndexes(CollectionRow row, BsonDocument command, Operation operation) {
        BsonDocument replies = new BsonDocument();
        for (ShardId shard : changes.owners(row.namespace(), row.generation())) {
            try {
                ShapeReply existing = ShapeReply.parse(shards.call(
                        shard, new ShapeRequest(row.namespace(), row.uuid()).toBson(), operation.deadline()));
                if (!indexNames(existing.indexes()).containsAll(indexNames(command.getArray("indexes")))) {
                    return Optional.empty();
                }
                while (!replies.containsKey(shard.name())) {
                    ChangeReply.parse(shards.call(
                                    shard,
                                    BuildIndexesRequest.wrap(row.namespace(), row.uuid(), command),
                                    operation.deadline()))
                            .result()
                            .ifPresent(result -> replies.put(shard.name(), result));
                }
            } catch (CommandException e) {
                throw e.code() == ErrorCode.NAMESPACE_NOT_FOUND
                        ? STALE_CONFIG.because("'%s' was resharded during the operation", row.namespace())
                        : e;
            }
        }
        return Optional.of(new BsonDocument("replies", replies));
    }

    private static List<BsonValue> indexNames(List<? extends BsonValue> indexes) {
        return indexes.stream().map(index -> index.asDocument().get("name")).toList();
    }
}
