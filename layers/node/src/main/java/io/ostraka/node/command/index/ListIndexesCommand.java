package io.ostraka.node.command.index;

import static io.ostraka.core.error.ErrorCode.NAMESPACE_NOT_FOUND;

import io.ostraka.command.cursor.CursorRegistry;
import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.request.catalog.ListIndexesRequest;
import io.ostraka.command.spec.CatalogSpecs;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.ConfigIndexes;
import io.ostraka.node.catalog.ListedOptions;
import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.node.command.support.FirstBatch;
import io.ostraka.node.command.support.SnapshotOpener;
import java.util.List;
import java.util.stream.Stream;

/**
 * {@code listIndexes}: a collection's indexes as a cursor. Those being built are not shown.
 *
 * <pre>{ listIndexes: name, cursor? }  →  { cursor: { firstBatch: [ { v, key, name, … } ], id, ns } }</pre>
 */
public final class ListIndexesCommand extends DeclaredCommand<ListIndexesRequest> {
    private final SnapshotOpener reading;
    private final CursorRegistry cursors;

    public ListIndexesCommand(SnapshotOpener reading, CursorRegistry cursors) {
        super(CatalogSpecs.LIST_INDEXES);
        this.reading = reading;
        this.cursors = cursors;
    }

    @Override
    public RawDocument run(ListIndexesRequest request, Operation operation) {
        Namespace namespace = new Namespace(request.database(), request.collection());
        List<RawDocument> shown;
        try (SnapshotOpener.Opened opened = reading.open(operation, namespace)) {
            ReadableCollection entry = opened.collection()
                    .orElseThrow(() -> NAMESPACE_NOT_FOUND.because("ns does not exist: %s", namespace));
            shown = Stream.concat(
                            ListedOptions.indexes(entry).stream(),
                            ConfigIndexes.unbuilt(entry).stream().map(ListedOptions::of))
                    .toList();
        }
        return FirstBatch.of(shown, namespace.toString(), request.batchSize(), cursors, operation);
    }
}
