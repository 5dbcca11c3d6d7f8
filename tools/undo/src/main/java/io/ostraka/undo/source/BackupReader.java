package io.ostraka.undo.source;

import static io.ostraka.sync.client.Bsons.doc;
import static io.ostraka.sync.client.Bsons.text;

import io.ostraka.backup.archive.Manifest;
import io.ostraka.backup.restore.RestoredStores;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.Ownership;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardId;
import io.ostraka.node.catalog.CatalogChange;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.command.collection.SnapshotCatalogCommand;
import io.ostraka.node.view.Selection;
import io.ostraka.node.view.Snapshot;
import io.ostraka.query.filter.FilterParser;
import io.ostraka.query.plan.FindQuery;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.timeseries.TimeSeries;
import io.ostraka.router.routing.Routing;
import io.ostraka.router.target.Targeter;
import io.ostraka.sharding.catalog.ChunkRow;
import io.ostraka.sharding.catalog.CollectionRow;
import io.ostraka.sync.client.Bsons;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.bson.RawBsonDocument;
import org.jspecify.annotations.NullMarked;

/** Queries restored stores as a router would, so that only the shards that a filter targets are restored. Not thread-safe. */
@NullMarked
final class BackupReader implements StateReader, AutoCloseable {
    private final RestoredStores stores;
    private final Scope scope;
    private final Map<Namespace, Optional<Routing>> routings = new HashMap<>();

    BackupReader(RestoredStores stores, Scope scope) {
        this.stores = stores;
        this.scope = scope;
    }

    @Override
    public List<CollectionInfo> collections() {
        return scope.databases().stream()
                .flatMap(database -> scope.namespacesIn(database, () -> uuids(database).keySet().stream()).stream())
                .flatMap(namespace -> describe(namespace).stream())
                .toList();
    }

    @Override
    public BsonDocument uuids(String database) {
        BsonDocument uuids = doc();
        primaryShard(database).ifPresent(shard -> {
            try (Snapshot snapshot = stores.open(shard)) {
                uuids.putAll(SnapshotCatalogCommand.uuids(snapshot.catalog(), database));
            }
        });
        config("collections", doc("_id", doc("$gt", database + ".", "$lt", database + "/"))).stream()
                .map(RawDocument::toBson)
                .forEach(tracked ->
                        uuids.put(Namespace.parse(text(tracked, "_id")).collection(), tracked.getBinary("uuid")));
        return uuids;
    }

    /** Searches only the database's primary shard, because every other shard would have to be restored. */
    @Override
    public boolean isInOtherDatabase(BsonBinary uuid, String database) {
        return config("collections", doc("uuid", uuid)).stream()
                        .anyMatch(tracked ->
                                !Scope.databaseOf(text(tracked.toBson(), "_id")).equals(database))
                || primaryShard(database).stream().anyMatch(shard -> {
                    try (Snapshot snapshot = stores.open(shard)) {
                        return SnapshotCatalogCommand.isInOtherDatabase(snapshot.catalog(), uuid.asUuid(), database);
                    }
                });
    }

    private Optional<CollectionInfo> describe(Namespace namespace) {
        return shards(namespace, scope.filter()).stream().findFirst().flatMap(shard -> {
            try (Snapshot snapshot = stores.open(shard)) {
                return entry(snapshot, namespace).map(entry -> {
                    BsonDocument description = Bsons.merge(
                            new RawBsonDocument(
                                    SnapshotCatalogCommand.describe(entry).toByteArray()),
                            doc("ns", namespace.toString()));
                    tracked(namespace).ifPresent(row -> description.put("sharding", row.document()));
                    return CollectionInfo.of(description);
                });
            }
        });
    }

    @Override
    public Stream<RawDocument> read(String name, RawDocument filter) {
        Namespace namespace = Namespace.parse(name);
        return shards(namespace, filter).stream().mapMulti((shard, action) -> read(shard, namespace, filter, action));
    }

    private void read(String shard, Namespace namespace, RawDocument filter, Consumer<RawDocument> action) {
        try (Snapshot snapshot = stores.open(shard)) {
            CollectionEntry entry =
                    entry(snapshot, namespace).filter(found -> !found.isView()).orElse(null);
            RoutingTable table = routing(namespace).flatMap(Routing::table).orElse(null);
            if (entry == null) {
                return;
            }
            if (table == null) {
                find(snapshot, entry, filter, action);
            } else {
                // During a migration, only the config servers know which shard owns a range.
                ShardId id = new ShardId(shard);
                Optional<Ownership> owned =
                        Optional.of(Ownership.of(table.key(), table.versionOf(id), table.rangesOf(id)));
                find(
                        snapshot.with(snapshot.catalog().with(new CatalogChange.SetOwnership(entry.ident(), owned))),
                        entry.withOwnership(owned),
                        filter,
                        document -> {
                            if (table.ownerOf(table.key().keyOfStored(document)).equals(id)) {
                                action.accept(document);
                            }
                        });
            }
        }
    }

    private static void find(
            Snapshot snapshot, CollectionEntry entry, RawDocument filter, Consumer<RawDocument> action) {
        RunContext context = QueryContext.create().with(entry.collation());
        FindQuery query = FindQuery.of(FilterParser.parse(filter)).collated(entry.collation());
        try (DocumentStream documents =
                Selection.of(query, context).open(snapshot, entry).documents()) {
            for (RawDocument document = documents.next(); document != null; document = documents.next()) {
                action.accept(document);
            }
        }
    }

    /** Finds a tracked collection by UUID, because shards rename the result of a resharding after its commit. */
    private Optional<CollectionEntry> entry(Snapshot snapshot, Namespace namespace) {
        return routing(namespace)
                .flatMap(Routing::table)
                .map(table -> snapshot.catalog()
                        .find(table.head().uuid())
                        .orElseThrow(() -> new UndoException(namespace
                                + " was being created, dropped or replaced at that time. Choose another time.")))
                .or(() -> snapshot.find(namespace));
    }

    private List<String> shards(Namespace namespace, RawDocument filter) {
        return routing(namespace)
                .map(routing -> Targeter.of(routing, FilterParser.parse(filter), Optional.empty()).shards().stream()
                        .map(ShardId::name)
                        .sorted()
                        .toList())
                .orElseGet(() -> primaryShard(namespace.database()).stream().toList());
    }

    private Optional<String> primaryShard(String database) {
        if (!stores.isSharded()) {
            return Optional.of(Manifest.UNSHARDED);
        }
        return database.equals("config")
                ? Optional.of(ShardId.CONFIG.name())
                : config("databases", doc("_id", database)).stream()
                        .findFirst()
                        .map(found -> text(found.toBson(), "primary"));
    }

    /** Returns the routing of a tracked collection. */
    private Optional<Routing> routing(Namespace namespace) {
        return routings.computeIfAbsent(
                namespace,
                _ -> tracked(namespace)
                        .map(row -> new Routing(
                                namespace,
                                Optional.empty(),
                                Optional.of(row.routingTable(
                                        config("chunks", doc("uuid", new BsonBinary(row.uuid()))).stream()
                                                .map(chunk -> ChunkRow.of(chunk, row.key()))
                                                .toList())),
                                Optional.ofNullable(row.document().getDocument("defaultCollation", null))
                                        .map(RawDocument::of),
                                Set.of(),
                                Optional.ofNullable(row.document().getDocument("timeseriesFields", null))
                                        .map(TimeSeries::of))));
    }

    private Optional<CollectionRow> tracked(Namespace namespace) {
        return config("collections", doc("_id", namespace.toString())).stream()
                .findFirst()
                .map(row -> CollectionRow.of(row.toBson()));
    }

    private List<RawDocument> config(String collection, BsonDocument filter) {
        List<RawDocument> found = new ArrayList<>();
        if (stores.isSharded()) {
            try (Snapshot snapshot = stores.open(ShardId.CONFIG.name())) {
                snapshot.find(new Namespace("config", collection))
                        .ifPresent(entry -> find(snapshot, entry, RawDocument.of(filter), found::add));
            }
        }
        return found;
    }

    @Override
    public void close() throws IOException {
        stores.close();
    }
}
