package io.ostraka.node.command.collection;

import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.request.catalog.RenameRequest;
import io.ostraka.command.spec.CatalogSpecs;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.collection.CollectionWriter;
import io.ostraka.node.placement.PlacementGuard;

/**
 * Implements {@code renameCollection}, also across databases.
 *
 * <pre>{ renameCollection: from, to: to, dropTarget? }  →  { }</pre>
 */
public final class RenameCollectionCommand extends DeclaredCommand<RenameRequest> {
    private final PlacementGuard guard;
    private final CollectionWriter collectionWriter;

    public RenameCollectionCommand(PlacementGuard guard, CollectionWriter collectionWriter) {
        super(CatalogSpecs.RENAME_COLLECTION);
        this.guard = guard;
        this.collectionWriter = collectionWriter;
    }

    @Override
    public RawDocument run(RenameRequest request, Operation operation) {
        Namespace from = Namespace.parse(request.from());
        Namespace to = Namespace.parse(request.to());
        guard.arrive(operation, from);
        collectionWriter.rename(from, to, request.dropTarget(), operation);
        return RawDocument.EMPTY;
    }
}
