package io.ostraka.node.command.write;

import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.request.write.Bypass;
import io.ostraka.command.request.write.UpdateRequest;
import io.ostraka.command.spec.CrudSpecs;
import io.ostraka.command.transaction.HeldInserts;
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
import io.ostraka.query.output.MergeStatements;
import io.ostraka.query.plan.FindQuery;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.IntFunction;

/**
 * {@code update}: changes documents that match.
 *
 * <pre>
 * { update: name, updates: [ { q, u, multi?, upsert?, arrayFilters?, hint?, sort? }, … ], ordered? }
 *   →  { n, nModified, upserted: [ { index, _id } ]?, writeErrors? }
 * </pre>
 */
public final class UpdateCommand extends DeclaredCommand<UpdateRequest> {
    private final SnapshotOpener reading;
    private final PlacementGuard guard;
    private final Function<Bypass, Editor> editors;
    private final SessionWriter sessions;
    private final Transactions transactions;
    private final QueryContexts contexts;
    private final UpdateExecutor changing;

    public UpdateCommand(
            SnapshotOpener reading,
            UpdateExecutor changing,
            PlacementGuard guard,
            Function<Bypass, Editor> editors,
            SessionWriter sessions,
            Transactions transactions,
            QueryContexts contexts) {
        super(CrudSpecs.UPDATE);
        this.reading = reading;
        this.changing = changing;
        this.guard = guard;
        this.editors = editors;
        this.sessions = sessions;
        this.transactions = transactions;
        this.contexts = contexts;
    }

    public static FindQuery query(UpdateRequest.Statement statement, Variables variables, Collation collation) {
        return FindQueryParser.of(
                        statement.filter(), statement.sort().orElse(RawDocument.EMPTY), statement.hint(), variables)
                .collated(collation);
    }

    @Override
    public RawDocument run(UpdateRequest request, Operation operation) {
        if (request.hasMulti()) {
            operation.writes().markMultiDocument();
        }
        Variables variables = Variables.of(request.let(), contexts.create(new DocumentCursor.Puller(operation)));
        Namespace namespace = new Namespace(request.database(), request.collection());
        guard.arrive(operation, namespace);
        WriteReply.refuseNumbered(
                operation, request.statements().stream().anyMatch(UpdateRequest.Statement::multi), "multi=true");
        BitSet held = HeldInserts.of(operation);
        StatementRunner statements = new StatementRunner(UpdateCommand::result, operation);
        statements.run(
                sessions,
                transactions,
                request.statements().size(),
                request.ordered(),
                (index, recorded) -> one(
                        namespace,
                        request.statements().get(index),
                        held.get(index),
                        request.bypass(),
                        variables,
                        recorded,
                        operation),
                new StatementRunner.Together() {
                    @Override
                    public RawDocument raw(int index) {
                        return request.statements().get(index).raw();
                    }

                    @Override
                    public Optional<Editor.One> one(int index) {
                        return together(
                                namespace,
                                request.statements().get(index),
                                held.get(index),
                                request.bypass(),
                                variables,
                                operation);
                    }

                    @Override
                    public List<EditOutcome> run(List<Editor.One> ones, StatementRecorder recorded) {
                        return editors.apply(request.bypass()).together(namespace, ones, recorded, operation);
                    }
                });
        return statements.answer(true);
    }

    /** Returns a function that compiles a statement of a request, unless it must run alone. */
    IntFunction<Optional<Editor.One>> compiler(UpdateRequest request, Operation operation) {
        Variables variables = Variables.of(request.let(), contexts.create(new DocumentCursor.Puller(operation)));
        Namespace namespace = new Namespace(request.database(), request.collection());
        return index ->
                together(namespace, request.statements().get(index), false, request.bypass(), variables, operation);
    }

    private Optional<Editor.One> together(
            Namespace namespace,
            UpdateRequest.Statement statement,
            boolean held,
            Bypass bypass,
            Variables shared,
            Operation operation) {
        Variables variables = variables(statement, shared);
        return statement.sort().isEmpty()
                ? changing.update(
                                query(
                                        statement,
                                        variables,
                                        reading.collation(namespace, statement.collation(), operation)),
                                statement.update(),
                                statement.arrayFilters(),
                                variables,
                                UpdateExecutor.Upsert.of(statement.upsert(), held),
                                supplied(statement, bypass),
                                bypass,
                                operation)
                        .with(statement.multi(), statement.within())
                : Optional.empty();
    }

    private EditOutcome one(
            Namespace namespace,
            UpdateRequest.Statement statement,
            boolean held,
            Bypass bypass,
            Variables shared,
            StatementRecorder recorded,
            Operation operation) {
        Variables variables = variables(statement, shared);
        return changing.update(
                namespace,
                query(statement, variables, reading.collation(namespace, statement.collation(), operation)),
                statement.update(),
                statement.arrayFilters(),
                variables,
                statement.multi(),
                UpdateExecutor.Upsert.of(statement.upsert(), held),
                supplied(statement, bypass),
                bypass,
                statement.within(),
                recorded,
                operation);
    }

    private Optional<RawDocument> supplied(UpdateRequest.Statement statement, Bypass bypass) {
        return statement
                .supplied()
                .map(document -> statement.constants().orElseThrow().find(MergeStatements.COMPUTED) == null
                        ? editors.apply(bypass).dated(document)
                        : document);
    }

    private static Variables variables(UpdateRequest.Statement statement, Variables shared) {
        return statement
                .constants()
                .map(constants -> shared.with(constants.toBson()))
                .orElse(shared);
    }

    /** Builds a statement's result, which is also stored for retries. */
    static RawDocument result(EditOutcome outcome) {
        RawBuilder result = new RawBuilder(64)
                .put("n", (int) (outcome.upserted().isPresent() ? 1 : outcome.matched()))
                .put("nModified", (int) outcome.modified());
        outcome.upserted().ifPresent(document -> result.element(document.find("_id")));
        return result.build();
    }
}
