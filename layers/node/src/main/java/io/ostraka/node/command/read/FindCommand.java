package io.ostraka.node.command.read;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;

import io.ostraka.command.cursor.BatchReply;
import io.ostraka.command.cursor.CursorRegistry;
import io.ostraka.command.cursor.OpenCursor;
import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.dispatch.QueryRules;
import io.ostraka.command.request.read.AggregateRequest;
import io.ostraka.command.request.read.FindRequest;
import io.ostraka.command.spec.CrudSpecs;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.node.command.support.DocumentCursor;
import io.ostraka.node.command.support.FindQueryParser;
import io.ostraka.node.command.support.SnapshotOpener;
import io.ostraka.node.member.QueryContexts;
import io.ostraka.node.prepared.ReadScope;
import io.ostraka.node.view.Selection;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.query.execute.Execution;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.run.Work;
import java.util.List;
import java.util.Optional;

/**
 * Implements {@code find}.
 *
 * <pre>{ find: name, filter?, sort?, projection?, hint?, skip?, limit?, batchSize?, singleBatch? }  →  { cursor: { firstBatch, id, ns } }</pre>
 *
 * A cursor reads one snapshot unless it is tailable.
 */
public final class FindCommand extends DeclaredCommand<FindRequest> {
    private final Snapshots snapshots;
    private final QueryContexts contexts;
    private final SnapshotOpener reading;
    private final CursorRegistry cursors;
    private final AggregateCommand aggregate;

    public FindCommand(
            SnapshotOpener reading,
            Snapshots snapshots,
            QueryContexts contexts,
            CursorRegistry cursors,
            AggregateCommand aggregate) {
        super(CrudSpecs.FIND);
        this.reading = reading;
        this.snapshots = snapshots;
        this.contexts = contexts;
        this.aggregate = aggregate;
        this.cursors = cursors;
    }

    @Override
    public RawDocument run(FindRequest request, Operation operation) {
        Namespace namespace = new Namespace(request.database(), request.collection());
        if (reading.view(operation, namespace).isPresent()) {
            return aggregate.run(AggregateRequest.of(request), request.singleBatch(), operation);
        }
        PointRead point = PointRead.of(request);
        // Query settings can keep a query with further fields from using the _id index.
        if (point != null && (point.alone() || operation.request().find(QueryRules.FIELD) == null)) {
            Optional<RawDocument> answer = byId(point, request, namespace, operation);
            if (answer.isPresent()) {
                return answer.get();
            }
        }
        DocumentCursor.Puller puller = new DocumentCursor.Puller(operation);
        RunContext context = reading.spilling(
                contexts.create(puller).with(reading.collation(namespace, request.collation(), operation)),
                request.allowDiskUse(),
                operation);
        Selection selection = Selection.of(FindQueryParser.of(request, context), context);
        Optional<ReadableCollection> tailed = request.tailable() ? present(namespace, operation) : Optional.empty();
        if (tailed.isPresent()) {
            return keep(tail(request, tailed.get(), selection, puller, operation), request, operation);
        }
        SnapshotOpener.Opened opened = reading.open(operation, namespace, ReadScope.of(namespace, selection));
        DocumentCursor cursor;
        try {
            DocumentStream documents = opened.collection()
                    .map(collection -> documents(request, selection, opened.snapshot(), collection))
                    .orElseGet(() -> DocumentStream.of(List.of()));
            cursor = new DocumentCursor(documents, opened, puller);
        } catch (RuntimeException e) {
            opened.close();
            throw e;
        }
        return keep(cursor, request, operation);
    }

    private static DocumentStream documents(
            FindRequest request, Selection selection, Snapshot snapshot, ReadableCollection collection) {
        if (request.returnKey()) {
            return selection.openForKeys(snapshot, collection).keys();
        }
        Execution execution = selection.open(snapshot, collection);
        return request.showRecordId() ? execution.withRecordIds() : execution.documents();
    }

    private Optional<ReadableCollection> present(Namespace namespace, Operation operation) {
        try (SnapshotOpener.Opened opened = reading.open(operation, namespace)) {
            return opened.collection();
        }
    }

    private OpenCursor tail(
            FindRequest request,
            ReadableCollection collection,
            Selection selection,
            DocumentCursor.Puller puller,
            Operation operation) {
        operation.refuseInTransaction("a tailable cursor");
        if (collection.capped().isEmpty()) {
            throw BAD_VALUE.because(
                    "error processing query: planner returned error :: caused by :: tailable cursor requested on non"
                            + " capped collection %s",
                    collection.namespace());
        }
        Selection all = new Selection(selection.query().skipping(0).limited(0), selection.test(), selection.context());
        return reading.whileReplicating(new TailableCursor(
                snapshots,
                collection,
                new TailableCursor.Words(
                        all, request.showRecordId(), request.awaitData(), request.skip(), request.limit()),
                puller));
    }

    private RawDocument keep(OpenCursor cursor, FindRequest request, Operation operation) {
        return cursors.open(
                cursor,
                request.namespace(),
                BatchReply.first(request.namespace(), request.firstBatch()),
                request.singleBatch(),
                request.noCursorTimeout(),
                operation);
    }

    /** Runs an {@code _id} lookup, or returns empty if the answer needs a plan. */
    private Optional<RawDocument> byId(PointRead point, FindRequest request, Namespace namespace, Operation operation) {
        try (SnapshotOpener.Opened opened =
                reading.open(operation, namespace, new ReadScope(namespace::equals, point::matches))) {
            Optional<ReadableCollection> collection = opened.collection();
            List<RawDocument> found =
                    collection.isEmpty() ? List.of() : point.find(opened.snapshot(), collection.get());
            if (found == null) {
                return Optional.empty();
            }
            BatchReply batch = BatchReply.first(request.namespace(), 1);
            boolean unused = found.isEmpty() || batch.add(found.getFirst());
            new DocumentCursor.Puller(operation).began(Work.byId(point.alone(), !found.isEmpty()));
            return Optional.of(batch.finish(0));
        }
    }
}
