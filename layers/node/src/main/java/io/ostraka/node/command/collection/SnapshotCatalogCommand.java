package io.ostraka.node.command.collection;

import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.request.catalog.SnapshotCatalogRequest;
import io.ostraka.command.spec.CatalogSpecs;
import io.ostraka.command.transaction.SnapshotTime;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.TimeEncoding;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.Catalog;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.catalog.ListedOptions;
import io.ostraka.node.command.support.SnapshotOpener;
import io.ostraka.node.placement.PlacementGuard;
import io.ostraka.node.prepared.ReadScope;
import io.ostraka.node.view.Snapshot;
import io.ostraka.query.search.SearchIndexSpec;
import io.ostraka.replicaset.ReplicaSet;
import io.ostraka.replicaset.ReplicaSetConfig;
import java.util.List;
import java.util.function.IntSupplier;
import org.bson.BsonArray;
import org.bson.BsonString;
import org.bson.BsonTimestamp;
import org.bson.types.ObjectId;
import org.jspecify.annotations.NullMarked;

/**
 * Implements {@code snapshotCatalog}, with which {@code ostraka undo} reads the definitions of a past time.
 *
 * <pre>
 * { snapshotCatalog: 1 }              →  { names, atClusterTime, deploymentId, signedIncrements, clusterMember }
 * { snapshotCatalog: 1, collection }  →  { collection?: { ns, uuid, options, indexes, searchIndexes } }
 * </pre>
 */
@NullMarked
public final class SnapshotCatalogCommand extends DeclaredCommand<SnapshotCatalogRequest> {
    private final SnapshotOpener reading;
    private final ReplicaSet replicaSet;
    private final PlacementGuard guard;
    private final IntSupplier format;

    public SnapshotCatalogCommand(
            SnapshotOpener reading, ReplicaSet replicaSet, PlacementGuard guard, IntSupplier format) {
        super(CatalogSpecs.SNAPSHOT_CATALOG);
        this.reading = reading;
        this.replicaSet = replicaSet;
        this.guard = guard;
        this.format = format;
    }

    @Override
    public RawDocument run(SnapshotCatalogRequest request, Operation operation) {
        try (Snapshot snapshot = reading.snapshot(operation, ReadScope.NOTHING)) {
            RawBuilder reply = new RawBuilder();
            if (request.collection().isPresent()) {
                snapshot.find(request.collection().get()).ifPresent(entry -> reply.put("collection", describe(entry)));
                return reply.build();
            }
            List<BsonString> names = names(snapshot.catalog(), request.database()).stream()
                    .map(BsonString::new)
                    .toList();
            return reply.put("names", new BsonArray(names))
                    .put(
                            "atClusterTime",
                            SnapshotTime.of(operation).orElseGet(() -> new BsonTimestamp(snapshot.time())))
                    .put(
                            "deploymentId",
                            replicaSet
                                    .config()
                                    .flatMap(ReplicaSetConfig::setId)
                                    .map(ObjectId::toHexString)
                                    .orElse(""))
                    .put("signedIncrements", TimeEncoding.ofFormat(format.getAsInt()) == TimeEncoding.SIGNED)
                    .put("clusterMember", !guard.equals(PlacementGuard.OPEN))
                    .build();
        }
    }

    /** Returns the names of a database's collections and views. */
    public static List<String> names(Catalog catalog, String database) {
        return catalog.ofDatabase(database).stream()
                .map(CollectionEntry::namespace)
                .filter(SnapshotCatalogRequest::isListed)
                .map(Namespace::collection)
                .toList();
    }

    public static RawDocument describe(CollectionEntry entry) {
        RawBuilder description = new RawBuilder()
                .put("ns", entry.namespace().toString())
                .put("uuid", entry.uuidValue())
                .put("options", ListedOptions.of(entry.options()))
                .put(
                        "searchIndexes",
                        new BsonArray(entry.parsedOptions().searchIndexes().stream()
                                .map(SearchIndexSpec::toBson)
                                .toList()))
                .openArray("indexes");
        List<RawDocument> indexes = entry.isView() ? List.of() : ListedOptions.indexes(entry);
        for (int i = 0; i < indexes.size(); i++) {
            description.put(Integer.toString(i), indexes.get(i));
        }
        return description.close().build();
    }
}
