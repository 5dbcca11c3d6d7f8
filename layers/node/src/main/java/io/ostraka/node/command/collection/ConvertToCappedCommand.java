package io.ostraka.node.command.collection;

import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.request.catalog.CappedRequest;
import io.ostraka.command.spec.CatalogSpecs;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.collection.CollectionWriter;
import io.ostraka.node.placement.PlacementGuard;
import java.util.OptionalLong;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonString;

/**
 * Implements {@code convertToCapped}, keeping the newest documents and all indexes.
 *
 * <pre>{ convertToCapped: name, size: bytes }  →  { }</pre>
 */
public final class ConvertToCappedCommand extends DeclaredCommand<CappedRequest> {
    private final PlacementGuard guard;
    private final CollectionWriter collectionWriter;

    public ConvertToCappedCommand(PlacementGuard guard, CollectionWriter collectionWriter) {
        super(CatalogSpecs.CONVERT_TO_CAPPED);
        this.guard = guard;
        this.collectionWriter = collectionWriter;
    }

    @Override
    public RawDocument run(CappedRequest request, Operation operation) {
        operation.refuseInTransaction(name());
        CappedBounds.checkSize("size", OptionalLong.of(request.size()));
        Namespace namespace = new Namespace(request.database(), request.collection());
        guard.arrive(operation, namespace);
        BsonDocument command = new BsonDocument("convertToCapped", new BsonString(namespace.collection()))
                .append("size", new BsonInt64(request.size()));
        collectionWriter.convertToCapped(
                namespace, entry -> CappedBounds.capped(entry.options(), request.size()), command, operation);
        return RawDocument.EMPTY;
    }
}
