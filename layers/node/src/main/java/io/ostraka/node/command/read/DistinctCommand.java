package io.ostraka.node.command.read;

import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.request.read.AggregateRequest;
import io.ostraka.command.request.read.DistinctRequest;
import io.ostraka.command.spec.CrudSpecs;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.path.FieldPath;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.command.support.FindQueryParser;
import io.ostraka.node.command.support.SnapshotOpener;
import io.ostraka.node.prepared.ReadScope;
import io.ostraka.node.view.Selection;
import io.ostraka.query.collation.Collation;
import io.ostraka.query.execute.DistinctValues;
import io.ostraka.query.execute.Execution;
import io.ostraka.query.execute.Row;
import io.ostraka.query.plan.FindQuery;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.run.RunContext;

/**
 * Implements {@code distinct}.
 *
 * <pre>{ distinct: name, key: path, query?, hint? }  →  { values: [ … ] }</pre>
 *
 * Array elements count separately, and the values are sorted.
 */
public final class DistinctCommand extends DeclaredCommand<DistinctRequest> {
    private final SnapshotOpener reading;
    private final AggregateCommand aggregate;

    public DistinctCommand(SnapshotOpener reading, AggregateCommand aggregate) {
        super(CrudSpecs.DISTINCT);
        this.reading = reading;
        this.aggregate = aggregate;
    }

    static FindQuery query(DistinctRequest request, Collation collation) {
        return FindQueryParser.of(request.query(), RawDocument.EMPTY, request.hint())
                .collated(collation);
    }

    @Override
    public RawDocument run(DistinctRequest request, Operation operation) {
        Namespace namespace = new Namespace(request.database(), request.collection());
        Collation collation = reading.collation(namespace, request.collation(), operation);
        RunContext context = reading.context(operation).with(collation);
        Selection selection = Selection.of(query(request, collation), context);
        try (DistinctValues values = new DistinctValues(FieldPath.of(request.key()), context)) {
            return collect(request, operation, selection, values);
        }
    }

    private RawDocument collect(
            DistinctRequest request, Operation operation, Selection selection, DistinctValues values) {
        Namespace namespace = new Namespace(request.database(), request.collection());
        if (reading.view(operation, namespace).isPresent()) {
            try (DocumentStream shown = aggregate.documents(AggregateRequest.of(request), operation)) {
                for (RawDocument document = shown.next(); document != null; document = shown.next()) {
                    values.add(document);
                }
            }
            return values.reply();
        }
        try (SnapshotOpener.Opened opened = reading.open(operation, namespace, ReadScope.of(namespace, selection))) {
            if (opened.collection().isPresent()) {
                try (Execution execution = selection.openDistinct(
                        opened.snapshot(), opened.collection().get(), FieldPath.of(request.key()))) {
                    for (Row row = execution.next(); row != null; row = execution.next()) {
                        values.add(row.document());
                    }
                }
            }
        }
        return values.reply();
    }
}
