package io.ostraka.node.command.collection;

import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.request.catalog.ListDatabasesRequest;
import io.ostraka.command.spec.CatalogSpecs;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.command.support.SnapshotOpener;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.query.filter.DocumentTest;
import io.ostraka.query.filter.FilterCompiler;
import io.ostraka.query.filter.FilterParser;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * {@code listDatabases}: the databases that have a collection, and the server's own.
 *
 * <pre>{ listDatabases: 1, filter?, nameOnly? }  →  { databases: [ { name, sizeOnDisk, empty } ], totalSize, totalSizeMb }</pre>
 *
 * Sizes are those of the documents.
 */
public final class ListDatabasesCommand extends DeclaredCommand<ListDatabasesRequest> {
    /** Listed even when empty, because clients expect them. */
    private static final List<String> ALWAYS = List.of("admin", "config", "local");

    private record Held(long bytes, long documents) {}

    private final Supplier<List<Snapshots>> stores;
    private final SnapshotOpener reading;

    public ListDatabasesCommand(SnapshotOpener reading, Supplier<List<Snapshots>> stores) {
        super(CatalogSpecs.LIST_DATABASES);
        this.stores = stores;
        this.reading = reading;
    }

    @Override
    public RawDocument run(ListDatabasesRequest request, Operation operation) {
        DocumentTest wanted = FilterCompiler.compile(FilterParser.parse(request.filter()), reading.context(operation));
        RawBuilder reply = new RawBuilder().openArray("databases");
        long total = 0;
        int count = 0;
        for (Map.Entry<String, Held> database : held().entrySet()) {
            Held held = database.getValue();
            RawBuilder row = new RawBuilder().put("name", database.getKey());
            if (!request.nameOnly()) {
                row.put("sizeOnDisk", held.bytes()).put("empty", held.documents() == 0);
            }
            RawDocument shown = row.build();
            if (operation.client().permit().visible(List.of(shown)).stream().anyMatch(wanted::test)) {
                reply.put(Integer.toString(count++), shown);
                total += held.bytes();
            }
        }
        reply.close();
        if (!request.nameOnly()) {
            reply.put("totalSize", total).put("totalSizeMb", total >> 20);
        }
        return reply.build();
    }

    private Map<String, Held> held() {
        Map<String, Held> found = new TreeMap<>();
        ALWAYS.forEach(name -> found.put(name, new Held(0, 0)));
        for (Snapshots store : stores.get()) {
            try (Snapshot snapshot = store.open()) {
                for (String database : snapshot.catalog().databases()) {
                    long size = 0;
                    long documents = 0;
                    for (CollectionEntry entry : snapshot.catalog().ofDatabase(database)) {
                        size += snapshot.totals(entry).ownedBytes();
                        documents += snapshot.totals(entry).owned();
                    }
                    found.put(database, new Held(size, documents));
                }
            }
        }
        return found;
    }
}
