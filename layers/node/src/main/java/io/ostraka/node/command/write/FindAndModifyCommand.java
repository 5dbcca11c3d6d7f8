package io.ostraka.node.command.write;

import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.request.write.FindAndModifyRequest;
import io.ostraka.command.spec.CrudSpecs;
import io.ostraka.command.transaction.HeldInserts;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.command.support.DocumentCursor;
import io.ostraka.node.command.support.FindQueryParser;
import io.ostraka.node.command.support.SnapshotOpener;
import io.ostraka.node.member.QueryContexts;
import io.ostraka.node.placement.PlacementGuard;
import io.ostraka.node.session.SessionWriter;
import io.ostraka.node.session.StatementRecorder;
import io.ostraka.node.write.EditOutcome;
import io.ostraka.query.collation.Collation;
import io.ostraka.query.expression.Variables;
import io.ostraka.query.plan.FindQuery;
import io.ostraka.query.projection.Projection;
import io.ostraka.query.projection.Projector;
import io.ostraka.query.run.RunContext;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.bson.BsonNull;

/**
 * Implements {@code findAndModify}.
 *
 * <pre>
 * { findAndModify: name, query?, sort?, update | remove: true, new?, upsert?, fields?, arrayFilters?, hint? }
 *   →  { lastErrorObject: { n, updatedExisting?, upserted? }, value: document or null }
 * </pre>
 */
public final class FindAndModifyCommand extends DeclaredCommand<FindAndModifyRequest> {
    private final SnapshotOpener reading;
    private final PlacementGuard guard;
    private final SessionWriter sessions;
    private final QueryContexts contexts;
    private final UpdateExecutor changing;

    public FindAndModifyCommand(
            SnapshotOpener reading,
            UpdateExecutor changing,
            PlacementGuard guard,
            SessionWriter sessions,
            QueryContexts contexts) {
        super(CrudSpecs.FIND_AND_MODIFY);
        this.reading = reading;
        this.changing = changing;
        this.guard = guard;
        this.sessions = sessions;
        this.contexts = contexts;
    }

    public static FindQuery query(FindAndModifyRequest request, Variables variables, Collation collation) {
        return FindQueryParser.of(request.query(), request.sort(), request.hint(), variables)
                .collated(collation);
    }

    @Override
    public RawDocument run(FindAndModifyRequest request, Operation operation) {
        Variables variables = Variables.of(request.let(), contexts.create(new DocumentCursor.Puller(operation)));
        Namespace namespace = new Namespace(request.database(), request.collection());
        FindQuery query = query(request, variables, reading.collation(namespace, request.collation(), operation));
        UnaryOperator<RawDocument> projection = projection(request, query, variables, operation);
        guard.arrive(operation, namespace);
        return sessions.held(operation, session -> {
            int number = operation.options().statement(0);
            Optional<RawDocument> first = session.first(number);
            if (first.isPresent()) {
                StatementRecorder.checkKind(first.get(), "lastErrorObject");
                return finish(new RawBuilder().elements(first.get()).put("retriedStmtId", number));
            }
            StatementRecorder recorded = new StatementRecorder(
                    session,
                    _ -> number,
                    outcome -> answer(request, outcome, projection),
                    !request.projection().isEmpty());
            EditOutcome outcome = request.remove()
                    ? changing.delete(namespace, query, false, Optional.empty(), recorded, operation)
                    : changing.update(
                            namespace,
                            query,
                            request.update().orElseThrow(),
                            request.arrayFilters(),
                            variables,
                            false,
                            UpdateExecutor.Upsert.of(
                                    request.upsert(), HeldInserts.of(operation).get(0)),
                            Optional.empty(),
                            request.bypass(),
                            Optional.empty(),
                            recorded,
                            operation);
            return finish(new RawBuilder().elements(answer(request, outcome, projection)));
        });
    }

    private static RawDocument finish(RawBuilder reply) {
        return WriteReply.finish(reply, List.of());
    }

    /** Builds the result, which is also stored for retries. */
    private static RawDocument answer(
            FindAndModifyRequest request, EditOutcome outcome, UnaryOperator<RawDocument> projection) {
        RawBuilder reply = new RawBuilder().openDocument("lastErrorObject");
        if (request.remove()) {
            reply.put("n", (int) outcome.modified()).close();
            return value(reply, outcome.before().map(projection)).build();
        }
        boolean existed = outcome.matched() > 0;
        reply.put("n", existed || outcome.upserted().isPresent() ? 1 : 0).put("updatedExisting", existed);
        outcome.upserted().ifPresent(document -> reply.value("upserted", document.find("_id")));
        Optional<RawDocument> shown = request.answerNew() ? outcome.after() : outcome.before();
        return value(reply.close(), shown.map(projection)).build();
    }

    private static RawBuilder value(RawBuilder reply, Optional<RawDocument> document) {
        return document.isEmpty() ? reply.put("value", BsonNull.VALUE) : reply.put("value", document.get());
    }

    /** Compiles the projection before the write, so that an invalid one changes nothing. */
    private UnaryOperator<RawDocument> projection(
            FindAndModifyRequest request, FindQuery query, Variables variables, Operation operation) {
        if (request.projection().isEmpty()) {
            return UnaryOperator.identity();
        }
        Projection projection = Projection.parseFind(request.projection(), variables);
        if (request.answerNew() && projection.isPositional()) {
            throw ErrorCode.BAD_VALUE.because("cannot use a positional projection and return the new document");
        }
        RunContext context =
                contexts.create(new DocumentCursor.Puller(operation)).with(query.collation());
        return Projector.of(projection, query.filter(), context)::apply;
    }
}
