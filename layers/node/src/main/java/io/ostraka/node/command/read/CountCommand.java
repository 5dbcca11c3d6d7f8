package io.ostraka.node.command.read;

import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.request.read.AggregateRequest;
import io.ostraka.command.request.read.CountRequest;
import io.ostraka.command.spec.CrudSpecs;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.node.command.support.FindQueryParser;
import io.ostraka.node.command.support.SnapshotOpener;
import io.ostraka.node.prepared.ReadScope;
import io.ostraka.node.view.Selection;
import io.ostraka.query.collation.Collation;
import io.ostraka.query.execute.Execution;
import io.ostraka.query.plan.FindQuery;
import io.ostraka.query.run.DocumentStream;

/**
 * Implements {@code count}.
 *
 * <pre>{ count: name, query?, skip?, limit?, hint? }  →  { n }</pre>
 *
 * An unfiltered count uses the collection's counters and excludes orphans.
 */
public final class CountCommand extends DeclaredCommand<CountRequest> {
    private final SnapshotOpener reading;
    private final AggregateCommand aggregate;

    public CountCommand(SnapshotOpener reading, AggregateCommand aggregate) {
        super(CrudSpecs.COUNT);
        this.reading = reading;
        this.aggregate = aggregate;
    }

    @Override
    public RawDocument run(CountRequest request, Operation operation) {
        Namespace namespace = new Namespace(request.database(), request.collection());
        FindQuery query = query(request, reading.collation(namespace, request.collation(), operation));
        if (reading.view(operation, new Namespace(request.database(), request.collection()))
                .isPresent()) {
            try (DocumentStream counted = aggregate.documents(AggregateRequest.of(request), operation)) {
                RawDocument row = counted.next();
                return answer(row == null ? 0 : row.get("n").asNumber().longValue());
            }
        }
        try (SnapshotOpener.Opened opened = reading.open(
                operation,
                namespace,
                ReadScope.of(
                        namespace,
                        query.filter(),
                        () -> reading.context(operation).with(query.collation())))) {
            long n = opened.collection()
                    .map(collection -> count(opened, collection, query, needed(request), operation))
                    .orElse(0L);
            long afterSkip = Math.max(0, n - request.skip());
            return answer(request.limit() == 0 ? afterSkip : Math.min(afterSkip, request.limit()));
        }
    }

    static FindQuery query(CountRequest request, Collation collation) {
        return FindQueryParser.of(request.query(), RawDocument.EMPTY, request.hint())
                .counting()
                .collated(collation);
    }

    /** Returns the number of matches after which the result cannot change. */
    private static long needed(CountRequest request) {
        long end = request.skip() + request.limit();
        return request.limit() == 0 || end < 0 ? Long.MAX_VALUE : end;
    }

    private long count(
            SnapshotOpener.Opened opened,
            ReadableCollection collection,
            FindQuery query,
            long needed,
            Operation operation) {
        if (query.filter().isEverything()
                && query.hint().isEmpty()
                && opened.snapshot().hasExactTotals()) {
            return opened.snapshot().totals(collection).owned();
        }
        Selection selection = Selection.of(query, reading.context(operation).with(query.collation()));
        try (Execution execution = selection.open(opened.snapshot(), collection)) {
            return execution.documents().skip(needed);
        }
    }

    private static RawDocument answer(long n) {
        RawBuilder reply = new RawBuilder(32);
        return (n == (int) n ? reply.put("n", (int) n) : reply.put("n", n)).build();
    }
}
