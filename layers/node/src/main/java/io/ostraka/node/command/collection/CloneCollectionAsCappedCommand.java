package io.ostraka.node.command.collection;

import static io.ostraka.core.error.ErrorCode.NAMESPACE_EXISTS;
import static io.ostraka.core.error.ErrorCode.NAMESPACE_NOT_FOUND;

import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.request.catalog.CappedRequest;
import io.ostraka.command.request.write.Bypass;
import io.ostraka.command.spec.CatalogSpecs;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.collection.CollectionWriter;
import io.ostraka.node.command.support.SnapshotOpener;
import io.ostraka.node.crud.Inserter;
import io.ostraka.node.view.CollectionSource;
import io.ostraka.node.write.InsertOutcome;
import io.ostraka.query.execute.Source;
import io.ostraka.query.search.SearchIndexSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Function;
import org.bson.BsonDocument;

/**
 * Implements {@code cloneCollectionAsCapped}.
 *
 * <pre>{ cloneCollectionAsCapped: name, toCollection: other, size: bytes }  →  { }</pre>
 *
 * Indexes are not copied. The copy appears only when it is complete.
 */
public final class CloneCollectionAsCappedCommand extends DeclaredCommand<CappedRequest> {
    /** The batch limits for writing. */
    private static final int BATCH_DOCUMENTS = 1_000;

    private static final long BATCH_BYTES = 4 << 20;

    private final CollectionWriter collectionWriter;
    private final Function<Bypass, Inserter> inserters;

    private final SnapshotOpener reading;

    public CloneCollectionAsCappedCommand(
            SnapshotOpener reading, CollectionWriter collectionWriter, Function<Bypass, Inserter> inserters) {
        super(CatalogSpecs.CLONE_COLLECTION_AS_CAPPED);
        this.reading = reading;
        this.collectionWriter = collectionWriter;
        this.inserters = inserters;
    }

    @Override
    public RawDocument run(CappedRequest request, Operation operation) {
        operation.refuseInTransaction(name());
        CappedBounds.checkSize("size", OptionalLong.of(request.size()));
        Namespace from = new Namespace(request.database(), request.collection());
        Namespace to = new Namespace(request.database(), request.to());
        try (SnapshotOpener.Opened opened = reading.open(operation, from)) {
            CollectionEntry source = opened.snapshot()
                    .find(from)
                    .orElseThrow(() -> NAMESPACE_NOT_FOUND.because(
                            "cloneCollectionAsCapped: source collection %s does not exist", from));
            source.checkMayBeCapped();
            if (opened.snapshot().find(to).isPresent()) {
                throw NAMESPACE_EXISTS.because(
                        "cloneCollectionAsCapped failed - destination collection %s already exists", to);
            }
            BsonDocument options =
                    CappedBounds.capped(SearchIndexSpec.replaceIn(source.options(), List.of()), request.size());
            collectionWriter.createFilled(
                    to, options, temporary -> copy(opened, source, temporary, request.size(), operation), operation);
        }
        return RawDocument.EMPTY;
    }

    private void copy(
            SnapshotOpener.Opened opened, CollectionEntry source, Namespace to, long size, Operation operation) {
        Inserter inserter = inserters.apply(new Bypass(true, true));
        long excess = opened.snapshot().totals(source).bytes() - size;
        try (Source.Walk<Source.Stored> records = new CollectionSource(opened.snapshot(), source).records(false)) {
            List<RawDocument> batch = new ArrayList<>();
            long bytes = 0;
            for (Source.Stored next = records.next(); next != null; next = records.next()) {
                operation.checkAlive();
                if (excess > 0) {
                    excess -= next.document().size(); // it would be evicted again
                    continue;
                }
                batch.add(next.document());
                bytes += next.document().size();
                if (batch.size() >= BATCH_DOCUMENTS || bytes >= BATCH_BYTES) {
                    insert(inserter, to, batch, operation);
                    batch.clear();
                    bytes = 0;
                }
            }
            insert(inserter, to, batch, operation);
        }
    }

    private static void insert(Inserter inserter, Namespace to, List<RawDocument> batch, Operation operation) {
        InsertOutcome outcome = inserter.insert(to, batch, true, operation);
        if (!outcome.errors().isEmpty()) {
            throw outcome.errors().getFirst().error();
        }
    }
}
