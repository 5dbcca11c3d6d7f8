package io.ostraka.node.command.write;

import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.request.write.DeleteRequest;
import io.ostraka.command.spec.CrudSpecs;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.command.support.DocumentCursor;
import io.ostraka.node.command.support.FindQueryParser;
import io.ostraka.node.command.support.SnapshotOpener;
import io.ostraka.node.crud.Editor;
import io.ostraka.node.member.QueryContexts;
import io.ostraka.node.placement.PlacementGuard;
import io.ostraka.node.session.SessionWriter;
import io.ostraka.node.session.StatementRecorder;
import io.ostraka.node.transaction.Transactions;
import io.ostraka.node.write.EditOutcome;
import io.ostraka.query.collation.Collation;
import io.ostraka.query.expression.Variables;
import io.ostraka.query.plan.FindQuery;
import java.util.List;
import java.util.Optional;
import java.util.function.IntFunction;

/**
 * Implements {@code delete}.
 *
 * <pre>{ delete: name, deletes: [ { q, limit: 0|1, hint? }, … ], ordered? }  →  { n, writeErrors? }</pre>
 */
public final class DeleteCommand extends DeclaredCommand<DeleteRequest> {
    private final SnapshotOpener reading;
    private final PlacementGuard guard;
    private final Editor editor;
    private final SessionWriter sessions;
    private final Transactions transactions;
    private final QueryContexts contexts;
    private final UpdateExecutor changing;

    public DeleteCommand(
            SnapshotOpener reading,
            UpdateExecutor changing,
            PlacementGuard guard,
            Editor editor,
            SessionWriter sessions,
            Transactions transactions,
            QueryContexts contexts) {
        super(CrudSpecs.DELETE);
        this.reading = reading;
        this.changing = changing;
        this.guard = guard;
        this.editor = editor;
        this.sessions = sessions;
        this.transactions = transactions;
        this.contexts = contexts;
    }

    public static FindQuery query(DeleteRequest.Statement statement, Variables variables, Collation collation) {
        return FindQueryParser.of(statement.filter(), RawDocument.EMPTY, statement.hint(), variables)
                .collated(collation);
    }

    @Override
    public RawDocument run(DeleteRequest request, Operation operation) {
        if (request.hasMulti()) {
            operation.writes().markMultiDocument();
        }
        Variables variables = Variables.of(request.let(), contexts.create(new DocumentCursor.Puller(operation)));
        Namespace namespace = new Namespace(request.database(), request.collection());
        guard.arrive(operation, namespace);
        WriteReply.refuseNumbered(
                operation, request.statements().stream().anyMatch(DeleteRequest.Statement::multi), "limit=0");
        StatementRunner statements = new StatementRunner(DeleteCommand::result, operation);
        statements.run(
                sessions,
                transactions,
                request.statements().size(),
                request.ordered(),
                (index, recorded) -> one(namespace, request.statements().get(index), variables, recorded, operation),
                new StatementRunner.Together() {
                    @Override
                    public RawDocument raw(int index) {
                        return request.statements().get(index).raw();
                    }

                    @Override
                    public Optional<Editor.One> one(int index) {
                        return together(namespace, request.statements().get(index), variables, operation);
                    }

                    @Override
                    public List<EditOutcome> run(List<Editor.One> ones, StatementRecorder recorded) {
                        return editor.together(namespace, ones, recorded, operation);
                    }
                });
        return statements.answer(false);
    }

    /** Returns a function that compiles a statement of a request, unless it must run alone. */
    IntFunction<Optional<Editor.One>> compiler(DeleteRequest request, Operation operation) {
        Variables variables = Variables.of(request.let(), contexts.create(new DocumentCursor.Puller(operation)));
        Namespace namespace = new Namespace(request.database(), request.collection());
        return index -> together(namespace, request.statements().get(index), variables, operation);
    }

    private Optional<Editor.One> together(
            Namespace namespace, DeleteRequest.Statement statement, Variables variables, Operation operation) {
        return changing.delete(
                        query(statement, variables, reading.collation(namespace, statement.collation(), operation)),
                        operation)
                .with(statement.multi(), statement.within());
    }

    private EditOutcome one(
            Namespace namespace,
            DeleteRequest.Statement statement,
            Variables variables,
            StatementRecorder recorded,
            Operation operation) {
        return changing.delete(
                namespace,
                query(statement, variables, reading.collation(namespace, statement.collation(), operation)),
                statement.multi(),
                statement.within(),
                recorded,
                operation);
    }

    private static RawDocument result(EditOutcome outcome) {
        return new RawBuilder().put("n", (int) outcome.modified()).build();
    }
}
