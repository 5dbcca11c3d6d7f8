package io.ostraka.node.command.read;

import static io.ostraka.core.error.ErrorCode.COMMAND_NOT_FOUND;

import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.request.read.AggregateRequest;
import io.ostraka.command.request.read.CountRequest;
import io.ostraka.command.request.read.DistinctRequest;
import io.ostraka.command.request.read.ExplainRequest;
import io.ostraka.command.request.read.FindRequest;
import io.ostraka.command.request.read.MapReduceRequest;
import io.ostraka.command.request.write.DeleteRequest;
import io.ostraka.command.request.write.FindAndModifyRequest;
import io.ostraka.command.request.write.UpdateRequest;
import io.ostraka.command.spec.CrudSpecs;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.path.FieldPath;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.command.support.FindQueryParser;
import io.ostraka.node.command.write.DeleteCommand;
import io.ostraka.node.command.write.FindAndModifyCommand;
import io.ostraka.node.command.write.UpdateCommand;
import io.ostraka.node.command.write.UpdateExecutor;
import io.ostraka.query.collation.Collation;
import io.ostraka.query.expression.Variables;
import io.ostraka.query.plan.FindQuery;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Implements {@code explain}.
 *
 * <pre>
 * { explain: { find | count | distinct | aggregate | update | delete | findAndModify: … }, verbosity? }
 *   →  { explainVersion, queryPlanner, executionStats?, command, serverInfo }
 * </pre>
 *
 * Writes find their documents but change nothing.
 */
public final class ExplainCommand extends DeclaredCommand<ExplainRequest> {
    private final QueryExplainer explaining;
    private final AggregateCommand aggregate;
    private final UpdateExecutor changing;

    public ExplainCommand(QueryExplainer explaining, AggregateCommand aggregate, UpdateExecutor changing) {
        super(CrudSpecs.EXPLAIN);
        this.aggregate = aggregate;
        this.changing = changing;
        this.explaining = explaining;
    }

    @Override
    public RawDocument run(ExplainRequest request, Operation operation) {
        Fields fields = request.fields();
        String name =
                request.command().firstName() == null ? "" : request.command().firstName();
        return switch (name) {
            case "find" -> {
                FindRequest find = FindRequest.parse(fields);
                if (isView(request, find.collection(), operation)) {
                    yield overView(request, AggregateRequest.of(find), operation);
                }
                yield shown(
                        request,
                        find.collection(),
                        FindQueryParser.of(
                                find,
                                explaining
                                        .context(operation)
                                        .with(collation(request, find.collection(), find.collation()))),
                        PlanConsumer.READ,
                        operation);
            }
            case "count" -> {
                CountRequest count = CountRequest.parse(fields);
                if (isView(request, count.collection(), operation)) {
                    yield overView(request, AggregateRequest.of(count), operation);
                }
                FindQuery query = CountCommand.query(count, collation(request, count.collection(), count.collation()))
                        .skipping(count.skip())
                        .limited(count.limit());
                yield shown(request, count.collection(), query, PlanConsumer.READ, operation);
            }
            case "distinct" -> {
                DistinctRequest distinct = DistinctRequest.parse(fields);
                if (isView(request, distinct.collection(), operation)) {
                    yield overView(request, AggregateRequest.of(distinct), operation);
                }
                yield explaining.distinct(
                        new Namespace(request.database(), distinct.collection()),
                        DistinctCommand.query(
                                distinct, collation(request, distinct.collection(), distinct.collation())),
                        FieldPath.of(distinct.key()),
                        request.command(),
                        request.verbosity(),
                        operation);
            }
            case "aggregate" -> {
                // Inside explain a pipeline needs no cursor option.
                yield overView(request, AggregateRequest.parse(withCursor(request)), operation);
            }
            case "mapReduce", "mapreduce" ->
                overView(
                        request,
                        AggregateRequest.parse(MapReduceRequest.parse(fields).aggregateFields()),
                        operation);
            case "update" -> {
                UpdateRequest update = UpdateRequest.parse(fields);
                UpdateRequest.Statement first = update.statements().getFirst();
                Variables shared = Variables.of(update.let(), explaining.context(operation));
                Variables variables = first.constants()
                        .map(constants -> shared.with(constants.toBson()))
                        .orElse(shared);
                FindQuery query = UpdateCommand.query(
                        first, variables, collation(request, update.collection(), first.collation()));
                Predicate<RawDocument> changes =
                        changing.wouldChange(query, first.update(), first.arrayFilters(), variables, operation);
                PlanConsumer.Write write = PlanConsumer.Write.update(changes, first.multi(), first.upsert());
                yield shown(request, update.collection(), query, write, operation);
            }
            case "delete" -> {
                DeleteRequest delete = DeleteRequest.parse(fields);
                DeleteRequest.Statement first = delete.statements().getFirst();
                FindQuery query = DeleteCommand.query(
                        first,
                        Variables.of(delete.let(), explaining.context(operation)),
                        collation(request, delete.collection(), first.collation()));
                PlanConsumer.Write write = PlanConsumer.Write.delete(first.multi());
                yield shown(request, delete.collection(), query, write, operation);
            }
            case "findAndModify", "findandmodify" -> {
                FindAndModifyRequest modify = FindAndModifyRequest.parse(fields);
                Variables variables = Variables.of(modify.let(), explaining.context(operation));
                FindQuery query = FindAndModifyCommand.query(
                                modify, variables, collation(request, modify.collection(), modify.collation()))
                        .limited(1);
                PlanConsumer.Write write = modify.remove()
                        ? PlanConsumer.Write.delete(false)
                        : PlanConsumer.Write.update(
                                changing.wouldChange(
                                        query,
                                        modify.update().orElseThrow(),
                                        modify.arrayFilters(),
                                        variables,
                                        operation),
                                false,
                                modify.upsert());
                yield shown(request, modify.collection(), query, write, operation);
            }
            default -> throw COMMAND_NOT_FOUND.because("Explain failed due to unknown command: %s", name);
        };
    }

    private Collation collation(ExplainRequest request, String collection, Optional<RawDocument> asked) {
        return explaining.collation(new Namespace(request.database(), collection), asked);
    }

    private boolean isView(ExplainRequest request, String collection, Operation operation) {
        return explaining.isView(new Namespace(request.database(), collection), operation);
    }

    private RawDocument overView(ExplainRequest request, AggregateRequest over, Operation operation) {
        return explaining.aggregate(
                aggregate.resolved(over, operation), request.command(), request.verbosity(), operation);
    }

    private static Fields withCursor(ExplainRequest request) {
        if (request.command().find("cursor") != null) {
            return request.fields();
        }
        RawDocument command = new io.ostraka.core.bson.RawBuilder()
                .elements(request.command())
                .put("cursor", RawDocument.EMPTY)
                .build();
        return new Fields("aggregate", request.database(), command, java.util.Map.of());
    }

    private RawDocument shown(
            ExplainRequest request, String collection, FindQuery query, PlanConsumer use, Operation operation) {
        return explaining.query(
                new Namespace(request.database(), collection),
                query,
                use,
                request.command(),
                request.verbosity(),
                operation);
    }
}
