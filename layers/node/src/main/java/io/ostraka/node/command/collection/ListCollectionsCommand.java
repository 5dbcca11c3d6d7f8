package io.ostraka.node.command.collection;

import io.ostraka.command.cursor.CursorRegistry;
import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.request.catalog.ListCollectionsRequest;
import io.ostraka.command.request.catalog.ListedBuckets;
import io.ostraka.command.spec.CatalogSpecs;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.memory.ListingMemory;
import io.ostraka.core.operation.Operation;
import io.ostraka.node.catalog.Catalog;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.catalog.ListedOptions;
import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.node.command.support.FirstBatch;
import io.ostraka.node.command.support.SnapshotOpener;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.node.view.VirtualSource;
import io.ostraka.query.filter.DocumentTest;
import io.ostraka.query.filter.FilterCompiler;
import io.ostraka.query.filter.FilterParser;
import java.util.ArrayList;
import java.util.List;
import org.bson.BsonString;

/**
 * {@code listCollections}: the collections of a database as a cursor.
 *
 * <pre>
 * { listCollections: 1, filter?, nameOnly?, cursor? }
 *   →  { cursor: { firstBatch: [ { name, type, options, info: { readOnly, uuid }, idIndex } ], id, ns } }
 * </pre>
 */
public final class ListCollectionsCommand extends DeclaredCommand<ListCollectionsRequest> {
    private final Snapshots snapshots;
    private final SnapshotOpener reading;
    private final CursorRegistry cursors;

    public ListCollectionsCommand(SnapshotOpener reading, Snapshots snapshots, CursorRegistry cursors) {
        super(CatalogSpecs.LIST_COLLECTIONS);
        this.reading = reading;
        this.snapshots = snapshots;
        this.cursors = cursors;
    }

    @Override
    public RawDocument run(ListCollectionsRequest request, Operation operation) {
        DocumentTest wanted = FilterCompiler.compile(FilterParser.parse(request.filter()), reading.context(operation));
        List<RawDocument> shown;
        try (Snapshot snapshot = reading.openForListing(operation, request.database());
                ListingMemory memory = new ListingMemory()) {
            List<ReadableCollection> all = new ArrayList<>(candidates(snapshot.catalog(), request));
            snapshots.shown().values().stream()
                    .map(VirtualSource::entry)
                    .filter(entry -> entry.namespace().database().equals(request.database()))
                    .forEach(all::add);
            shown = all.stream()
                    .filter(entry -> !entry.namespace().equals(Catalog.SET_CONFIG))
                    .map(entry ->
                            shown(entry, request.nameOnly() && request.filter().isEmpty()))
                    .map(memory::hold)
                    .toList();
            if (candidates(snapshot.catalog(), request).isEmpty()) {
                shown = ListedBuckets.seriesOf(request.filter())
                        .flatMap(series -> snapshot.catalog().find(request.database() + "." + series))
                        .flatMap(series -> ListedBuckets.rowOf(shown(series, false)))
                        .map(List::of)
                        .orElse(shown);
            }
        }
        shown = operation.client().permit().visible(shown).stream()
                .filter(wanted::test)
                .map(row -> request.nameOnly()
                        ? new RawBuilder()
                                .element(row.find("name"))
                                .element(row.find("type"))
                                .build()
                        : row)
                .toList();
        return FirstBatch.of(shown, request.namespace(), request.batchSize(), cursors, operation);
    }

    /** Drivers check for one name before they create a collection. */
    private static List<CollectionEntry> candidates(Catalog catalog, ListCollectionsRequest request) {
        return request.filter().get("name") instanceof BsonString name
                ? catalog.find(request.database() + "." + name.getValue()).stream()
                        .toList()
                : catalog.ofDatabase(request.database());
    }

    private static RawDocument shown(ReadableCollection entry, boolean nameOnly) {
        RawBuilder row = new RawBuilder()
                .put("name", entry.namespace().collection())
                .put("type", entry.isView() ? "view" : entry.isTimeSeries() ? "timeseries" : "collection");
        if (nameOnly) {
            return row.build();
        }
        if (entry.isView()) {
            return row.put("options", ListedOptions.of(entry.options()))
                    .openDocument("info")
                    .put("readOnly", true)
                    .close()
                    .build();
        }
        row.put("options", ListedOptions.of(entry.options()))
                .openDocument("info")
                .put("readOnly", entry.indexes().isEmpty())
                .put("uuid", entry.uuidValue())
                .close();
        if (!entry.isTimeSeries() && !entry.isClustered() && !entry.indexes().isEmpty()) {
            row.put(
                    "idIndex",
                    ListedOptions.of(entry.idIndex().definition().toDocument().toBson()));
        }
        return row.build();
    }
}
