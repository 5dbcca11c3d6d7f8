package io.ostraka.sharding.config.collections;

import io.ostraka.command.request.CollectionUuid;
import io.ostraka.command.request.cluster.CatalogRequests.ClusterRenameRequest;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.NamespaceKind;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.time.Ids;
import io.ostraka.node.catalog.ListedOptions;
import io.ostraka.node.collection.OutTarget;
import io.ostraka.query.output.OutCollection;
import io.ostraka.query.value.Values;
import io.ostraka.sharding.catalog.ClusterCatalog;
import io.ostraka.sharding.catalog.CollectionRow;
import io.ostraka.sharding.catalog.RetainedLayout;
import io.ostraka.sharding.catalog.StoredGlobalIndex;
import io.ostraka.sharding.config.services.CollectionDrops;
import io.ostraka.sharding.config.services.CollectionLookup;
import io.ostraka.sharding.config.services.CollectionTracker;
import io.ostraka.sharding.config.zones.TenantSkips;
import io.ostraka.sharding.ddl.Coordinator;
import io.ostraka.sharding.ddl.CoordinatorDriver;
import io.ostraka.sharding.ddl.MovePrimary;
import io.ostraka.sharding.ddl.Procedure;
import io.ostraka.sharding.ddl.RenameCollection;
import io.ostraka.sharding.ddl.UntrackCollection;
import io.ostraka.sharding.protocol.DdlReplies.ShapeReply;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.bson.BsonBinary;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Renames a collection if the source or the target is tracked. The target is dropped only by the rename's own commit. */
@NullMarked
public final class ClusterRename {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterRename.class);

    private final ClusterCatalog catalog;

    private final CollectionLookup lookup;
    private final CollectionTracker tracker;
    private final CoordinatorDriver driver;
    private final TenantSkips skips;
    private final Ids ids;
    private final Operation background;

    public ClusterRename(
            ClusterCatalog catalog,
            CollectionLookup lookup,
            CollectionTracker tracker,
            CoordinatorDriver driver,
            TenantSkips skips,
            Ids ids,
            Operation background) {
        this.catalog = catalog;

        this.lookup = lookup;
        this.tracker = tracker;
        this.driver = driver;
        this.skips = skips;
        this.ids = ids;
        this.background = background;
    }

    /** Replies with {@code renamed: false} if neither collection is tracked, which leaves the rename to the primary shard. */
    BsonDocument run(ClusterRenameRequest request, Operation operation) {
        Optional<UUID> expected = CollectionUuid.of(operation);
        lookup.checkUuid(request.from(), expected, operation);
        List.of(request.from(), request.to()).forEach(StoredGlobalIndex::checkNotEntries);
        if (!isTracked(request.from())) {
            // A retry must not report the source as missing while shards still have it under that name.
            driver.awaitFinished(
                    Coordinator.id(RenameCollection.TYPE, request.from().toString()), operation);
        }
        boolean tracked = isTracked(request.from());
        if (!tracked && !isTracked(request.to())) {
            if (skips.isSkipped(request.from()) && canRenameOnPrimary(request, operation)) {
                skips.followRename(request.from(), request.to(), operation);
            }
            return new BsonDocument("renamed", BsonBoolean.FALSE);
        }
        check(request, tracked, operation);
        if (tracked) {
            return rename(request, expected, operation);
        }
        UUID source = expected.or(() -> lookup.uuidOnPrimary(request.from(), operation))
                .orElseThrow(() -> missing(request.from()));
        BsonDocument id = Coordinator.id(RenameCollection.TYPE, request.from().toString())
                .append("request", request.toBson().append("source", new BsonBinary(source)));
        return driver.run(new Procedure(id, () -> trackAndRename(request, source)), operation);
    }

    private boolean canRenameOnPrimary(ClusterRenameRequest request, Operation operation) {
        return request.from().database().equals(request.to().database())
                && lookup.isOnPrimary(request.from(), operation)
                && (request.dropTarget() || !lookup.isOnPrimary(request.to(), operation));
    }

    private void check(ClusterRenameRequest request, boolean tracked, Operation operation) {
        Namespace from = request.from();
        Namespace to = request.to();
        if (from.equals(to)) {
            throw ErrorCode.ILLEGAL_OPERATION.because("Can't rename a collection to itself");
        }
        if (NamespaceKind.of(to) != NamespaceKind.ORDINARY) {
            throw ErrorCode.ILLEGAL_OPERATION.because(
                    "Cannot rename %s to %s: the namespace is reserved for the server", from, to);
        }
        if (!tracked && !lookup.isOnPrimary(from, operation)) {
            throw missing(from);
        }
        if (!request.dropTarget() && (isTracked(to) || lookup.isOnPrimary(to, operation))) {
            throw ErrorCode.NAMESPACE_EXISTS.because("target namespace exists: %s", to);
        }
        if (tracked && !from.database().equals(to.database())) {
            throw ErrorCode.COMMAND_FAILED.because("A sharded collection can only be renamed within its database");
        }
        if (!primary(from).equals(primary(to))) {
            throw ErrorCode.COMMAND_FAILED.because(
                    "Source and destination collections must be on same shard: %s is on %s, %s on %s",
                    from.database(), primary(from), to.database(), primary(to));
        }
        for (Namespace name : List.of(from, to)) {
            if (!isTracked(name) && lookup.isView(name, operation)) {
                throw ErrorCode.COMMAND_NOT_SUPPORTED_ON_VIEW.because("Namespace %s is a view, not a collection", name);
            }
        }
    }

    /** Tracks the source for the duration of the rename, so that one catalog write replaces the target. */
    private BsonDocument trackAndRename(ClusterRenameRequest request, UUID expected) {
        ShardId primary = primary(request.from());
        tracker.track(request.from(), primary, background);
        UUID uuid = source(request).uuid();
        Namespace name = request.from();
        try {
            if (!uuid.equals(expected)) {
                throw missing(request.from());
            }
            BsonDocument reply = rename(request, Optional.of(expected), background);
            name = request.to();
            return reply;
        } finally {
            try {
                // A movePrimary can run for hours, and untracks the collection itself.
                if (driver.running(Coordinator.id(MovePrimary.TYPE, name.database()))
                        .isEmpty()) {
                    var _ = driver.run(new UntrackCollection(name, uuid, primary), background);
                }
            } catch (CommandException e) {
                LOG.debug("{} stays tracked, as after moveCollection: {}", name, e.getMessage());
            }
        }
    }

    private BsonDocument rename(ClusterRenameRequest request, Optional<UUID> expected, Operation operation) {
        RetainedLayout.reject(source(request), "rename");
        var _ = driver.run(
                coordinator(request, expected),
                () -> {
                    if (OutCollection.isOne(request.from())) {
                        target(request).ifPresent(target -> checkOutTarget(source(request), target, operation));
                    }
                    return coordinator(request, expected);
                },
                operation);
        if (skips.isSkipped(request.from())) {
            skips.followRename(request.from(), request.to(), operation);
        }
        return new BsonDocument("renamed", BsonBoolean.TRUE);
    }

    private Coordinator coordinator(ClusterRenameRequest request, Optional<UUID> expected) {
        CollectionRow from = source(request);
        CollectionDrops.checkNotReplaced(from, expected);
        Optional<RenameCollection.Reservation> reservation = request.dropTarget()
                ? Optional.empty()
                : Optional.of(new RenameCollection.Reservation(
                        primary(request.from()), ids.uuid(), from.key().toBson()));
        List<ShardId> shards = lookup.shardsEndingWith(lookup.owner(request.from()));
        return new RenameCollection(
                request.from(),
                request.to(),
                from.uuid(),
                shards,
                reservation,
                target(request).map(CollectionRow::uuid));
    }

    /** Rejects an {@code $out} whose target was sharded, indexed or modified after the pipeline started. */
    private void checkOutTarget(CollectionRow temporary, CollectionRow target, Operation operation) {
        if (!target.isUnsplittable()) {
            throw ErrorCode.NAMESPACE_CANNOT_BE_SHARDED.because(
                    "$out cannot replace %s: it was sharded during processing. Use $merge.", target.namespace());
        }
        ShapeReply copied = lookup.shape(temporary, operation);
        ShapeReply now = lookup.shape(target, operation);
        if (!ListedOptions.areEquivalent(comparableOptions(copied), comparableOptions(now))
                || !OutTarget.haveSameSearchIndexes(copied.options(), now.options())
                || !copied.indexes().containsAll(now.indexes())) {
            throw OutTarget.changed(target.namespace());
        }
    }

    private static BsonDocument comparableOptions(ShapeReply shape) {
        BsonDocument options = shape.options().clone();
        // The router copies a time series with create, which converts older bucket limits to integers.
        if (options.get("timeseries") instanceof BsonDocument series) {
            series.replaceAll(
                    (_, value) -> Values.isNumber(value) ? new BsonInt32((int) Values.toDouble(value)) : value);
        }
        return options;
    }

    private boolean isTracked(Namespace namespace) {
        return catalog.collection(namespace).isPresent();
    }

    private CollectionRow source(ClusterRenameRequest request) {
        return catalog.collection(request.from()).orElseThrow(() -> missing(request.from()));
    }

    /** Returns the tracked collection that the rename would drop. */
    private Optional<CollectionRow> target(ClusterRenameRequest request) {
        return catalog.collection(request.to()).filter(_ -> request.dropTarget());
    }

    private ShardId primary(Namespace namespace) {
        return catalog.database(namespace.database())
                .orElseThrow(() -> ErrorCode.NAMESPACE_NOT_FOUND.because(
                        "Database '%s' was dropped during the operation", namespace.database()))
                .primary();
    }

    private static CommandException missing(Namespace source) {
        return ErrorCode.NAMESPACE_NOT_FOUND.because("Source collection %s does not exist", source);
    }
}
