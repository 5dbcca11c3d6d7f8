package io.ostraka.router.command;

import static io.ostraka.core.error.ErrorCode.COMMAND_FAILED;
import static io.ostraka.core.error.ErrorCode.ILLEGAL_OPERATION;
import static io.ostraka.core.error.ErrorCode.NAMESPACE_NOT_FOUND;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.request.CollectionUuid;
import io.ostraka.command.request.catalog.CappedRequest;
import io.ostraka.command.request.catalog.CreateRequest;
import io.ostraka.command.request.catalog.RenameRequest;
import io.ostraka.command.request.cluster.CatalogRequests.ClusterDropCollectionRequest;
import io.ostraka.command.request.cluster.CatalogRequests.ClusterDropDatabaseRequest;
import io.ostraka.command.request.cluster.CatalogRequests.ClusterRenameRequest;
import io.ostraka.command.spec.CatalogSpecs;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.router.gather.BucketNamespace;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.gather.Forward;
import io.ostraka.router.gather.ShardRequest;
import io.ostraka.router.routing.DatabasePlacement;
import io.ostraka.router.routing.Routing;
import java.util.List;
import java.util.Optional;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonString;

/**
 * {@code create}, {@code convertToCapped}, {@code cloneCollectionAsCapped}, {@code drop}, {@code dropDatabase} and {@code renameCollection} on a cluster. What is
 * tracked is changed by the config servers; what is not, by its database's primary shard.
 */
final class CollectionCommands {

    private final ClusterServices services;
    private final ConfigPassage config;

    CollectionCommands(ClusterServices services) {
        this.services = services;
        this.config = new ConfigPassage(services);
    }

    List<Command<?>> all() {
        return List.of(
                CatalogSpecs.CREATE.handleRaw(this::create),
                CatalogSpecs.CONVERT_TO_CAPPED.handleRaw(this::capped),
                CatalogSpecs.CLONE_COLLECTION_AS_CAPPED.handleRaw(this::capped),
                CatalogSpecs.DROP.handleRaw(this::drop),
                CatalogSpecs.DROP_DATABASE.withParser(Fields::database).handleRaw(this::dropDatabase),
                CatalogSpecs.RENAME_COLLECTION.handleRaw(this::rename));
    }

    RawDocument create(CreateRequest request, Operation operation) {
        if (ConfigPassage.concerns(request.database())) {
            return config.run(operation, false);
        }
        Namespace namespace = new Namespace(request.database(), request.collection());
        return services.retry().run(namespace, operation, routing -> {
            if (routing.table().isPresent()) {
                // It is there, and who has some of it says whether it is what is asked for.
                return toShard(routing, routing.shards().iterator().next(), operation);
            }
            return toPrimary(services.cache().orCreated(routing, operation), operation);
        });
    }

    /** The primary shard bounds the collection, or its copy. */
    private RawDocument capped(CappedRequest request, Operation operation) {
        Namespace namespace = new Namespace(request.database(), request.collection());
        if (ConfigPassage.concerns(request.database())) {
            throw ILLEGAL_OPERATION.because("collections of the databases admin and config cannot be capped");
        }
        return services.retry().run(namespace, operation, routing -> {
            if (routing.isNowhere()) {
                throw NAMESPACE_NOT_FOUND.because("ns does not exist: %s", namespace);
            }
            if (routing.table().isPresent()) {
                throw ILLEGAL_OPERATION.because(
                        "%s is not supported for %s: the collection is sharded or was moved with moveCollection",
                        operation.command(), namespace);
            }
            Namespace to = new Namespace(request.database(), request.to());
            if (!to.equals(namespace)
                    && services.cache().latest(to, operation).table().isPresent()) {
                throw ErrorCode.NAMESPACE_EXISTS.because(
                        "cloneCollectionAsCapped failed - destination collection %s already exists", to);
            }
            return toPrimary(routing, operation);
        });
    }

    private RawDocument toPrimary(Routing routing, Operation operation) {
        return toShard(routing, routing.primary(), operation);
    }

    private RawDocument toShard(Routing routing, ShardId shard, Operation operation) {
        RawDocument command = routing.addVersions(Forward.of(operation), shard).build();
        return Forward.reply(services.gather()
                .replies(operation.database(), List.of(ShardRequest.order(shard, command)), operation)
                .getFirst());
    }

    RawDocument drop(Namespace namespace, Operation operation) {
        if (ConfigPassage.concerns(namespace.database())) {
            ConfigWrites.checkOpen(namespace.database(), namespace.collection());
            return config.run(operation, false);
        }
        Optional<BucketNamespace> buckets = BucketNamespace.resolve(services, namespace, operation);
        if (buckets.isPresent()) {
            Namespace series = buckets.get().series();
            BsonDocument body = operation.request().toBson().append("drop", new BsonString(series.collection()));
            return drop(series, operation.part("drop", RawDocument.of(body), operation.options()));
        }
        RawDocument done = RawDocument.of(new BsonDocument("ns", new BsonString(namespace.toString())));
        if (dropTracked(namespace, operation)) {
            return done;
        }
        try {
            return services.retry().run(namespace, operation, routing -> {
                if (routing.isNowhere()) {
                    CollectionUuid.checkMissingDatabase(operation, namespace);
                    return RawDocument.EMPTY;
                }
                if (routing.table().isEmpty()) {
                    return toPrimary(routing, operation);
                }
                if (dropTracked(namespace, operation)) {
                    return done;
                }
                throw changed(namespace);
            });
        } catch (CommandException missing) {
            if (missing.code() == ErrorCode.NAMESPACE_NOT_FOUND) {
                return RawDocument.EMPTY; // dropping what is not there has been no error since 7.0
            }
            throw missing;
        }
    }

    private boolean dropTracked(Namespace namespace, Operation operation) {
        BsonDocument reply = services.config()
                .order(
                        CollectionUuid.forward(operation, new ClusterDropCollectionRequest(namespace).toBson()),
                        operation);
        services.cache().forget(namespace);
        return reply.getBoolean("dropped", BsonBoolean.FALSE).getValue();
    }

    /**
     * A collection that was not tracked a moment ago is, or the other way round. Never answered by sending the primary
     * what concerns all shards: it would agree, and only its part would go.
     */
    private static CommandException changed(Namespace namespace) {
        return ErrorCode.STALE_CONFIG.because(
                "%s was sharded or unsharded during the operation. Retry the operation.", namespace);
    }

    private RawDocument dropDatabase(String database, Operation operation) {
        if (ConfigPassage.concerns(database)) {
            throw ILLEGAL_OPERATION.because("Cannot drop the '%s' database of a sharded cluster", database);
        }
        try {
            services.config().order(new ClusterDropDatabaseRequest(database).toBson(), operation);
        } finally {
            services.cache().forgetDatabase(database); // An interrupted drop continues.
        }
        return RawDocument.of(new BsonDocument("dropped", new BsonString(database)));
    }

    RawDocument rename(RenameRequest request, Operation operation) {
        Namespace from = Namespace.parse(request.from());
        Namespace to = Namespace.parse(request.to());
        if (ConfigPassage.concerns(from.database()) || ConfigPassage.concerns(to.database())) {
            throw ILLEGAL_OPERATION.because("collections of the databases admin and config cannot be renamed");
        }
        if (renameTracked(from, to, request.dropTarget(), operation)) {
            return RawDocument.EMPTY;
        }
        return services.retry().run(from, operation, routing -> {
            if (routing.isNowhere()) {
                throw NAMESPACE_NOT_FOUND.because("Source collection %s does not exist", from);
            }
            if (routing.table().isPresent()) {
                if (renameTracked(from, to, request.dropTarget(), operation)) {
                    return RawDocument.EMPTY;
                }
                throw changed(from);
            }
            DatabasePlacement target = to.database().equals(from.database())
                    ? routing.database().orElseThrow()
                    : services.cache().createDatabase(to.database(), operation);
            if (!target.primary().equals(routing.primary())) {
                throw COMMAND_FAILED.because(
                        "Source and destination collections must be on same shard: %s is on %s, %s on %s",
                        from.database(), routing.primary(), to.database(), target.primary());
            }
            return toPrimary(routing, operation);
        });
    }

    private boolean renameTracked(Namespace from, Namespace to, boolean dropTarget, Operation operation) {
        BsonDocument order = new ClusterRenameRequest(from, to, dropTarget).toBson();
        BsonDocument reply = services.config().order(CollectionUuid.forward(operation, order), operation);
        services.cache().forget(from);
        services.cache().forget(to);
        return reply.getBoolean("renamed", BsonBoolean.FALSE).getValue();
    }
}
