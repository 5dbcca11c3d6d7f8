package io.ostraka.router.command;

import static io.ostraka.core.error.ErrorCode.COMMAND_NOT_FOUND;
import static io.ostraka.core.error.ErrorCode.COMMAND_NOT_SUPPORTED_ON_VIEW;

import io.ostraka.command.admin.ProcessInfo;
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
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.query.expression.Variables;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.filter.FilterParser;
import io.ostraka.query.pipeline.Pipeline;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.search.HybridSearch;
import io.ostraka.query.stage.Stage;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.gather.Forward;
import io.ostraka.router.gather.GlobalIndexLookup;
import io.ostraka.router.gather.ShardRequest;
import io.ostraka.router.routing.Routing;
import io.ostraka.router.target.Target;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/**
 * {@code explain} on a cluster: which shards a command goes to, why it goes to all where it does, and what each would
 * do.
 */
final class ExplainOnCluster extends DeclaredCommand<ExplainRequest> {
    /** A command made ready for explaining on shards. */
    private record Explained(
            Namespace namespace,
            Filter filter,
            Optional<RawDocument> collation,
            ExplainReply.Kind kind,
            RawDocument whole,
            RawDocument part) {}

    private final ClusterServices services;
    private final ConfigPassage config;
    private final ExplainReply replies;

    ExplainOnCluster(ClusterServices services, ProcessInfo process) {
        super(CrudSpecs.EXPLAIN);
        this.services = services;
        this.config = new ConfigPassage(services);
        this.replies = new ExplainReply(services, process);
    }

    @Override
    public RawDocument run(ExplainRequest request, Operation operation) {
        if (ConfigPassage.concerns(request.database())) {
            return config.run(operation, true);
        }
        String name = request.command().firstName();
        if ("aggregate".equals(name)) {
            AggregateRequest aggregate = AggregateRequest.parse(explaining(request));
            return aggregate(aggregate, request.command(), request.verbosity(), operation);
        }
        if ("mapReduce".equalsIgnoreCase(name)) {
            MapReduceRequest mapReduce = MapReduceRequest.parse(request.fields());
            return aggregate(
                    AggregateRequest.parse(mapReduce.aggregateFields()),
                    mapReduce.aggregate(),
                    request.verbosity(),
                    operation);
        }
        Explained explained = explained(request, services.context(operation));
        return ShownView.reading(
                () -> services.retry()
                        .run(
                                explained.namespace(),
                                operation,
                                routing -> explain(explained, request, routing, operation)),
                view -> ofView(request, view, operation));
    }

    private RawDocument ofView(ExplainRequest request, ShownView view, Operation operation) {
        Fields fields = request.fields();
        AggregateRequest over = switch (String.valueOf(request.command().firstName())) {
            case "find" -> AggregateRequest.of(FindRequest.parse(fields));
            case "count" -> AggregateRequest.of(CountRequest.parse(fields));
            case "distinct" -> AggregateRequest.of(DistinctRequest.parse(fields));
            default ->
                throw COMMAND_NOT_SUPPORTED_ON_VIEW.because(
                        "%s is a view, not a collection",
                        request.command().get(request.command().firstName()));
        };
        AggregateRequest under = view.under(over, operation);
        return overCollection(under, Sent.command(under, operation), request.verbosity(), operation);
    }

    /** The fields of an aggregate, which is its own explain's option. */
    private static Fields explaining(ExplainRequest request) {
        RawDocument command = request.command().find("explain") != null
                ? request.command()
                : new RawBuilder()
                        .elements(request.command())
                        .put("explain", true)
                        .build();
        return new ExplainRequest(request.database(), command, request.verbosity()).fields();
    }

    RawDocument aggregate(AggregateRequest request, Operation operation) {
        if (ConfigPassage.concerns(request.database())) {
            return config.run(operation, true);
        }
        return aggregate(request, operation.request(), ExplainRequest.Verbosity.QUERY_PLANNER, operation);
    }

    private RawDocument aggregate(
            AggregateRequest asked, RawDocument sent, ExplainRequest.Verbosity verbosity, Operation operation) {
        AggregateRequest request = asked.withPipeline(HybridSearch.expand(asked.collection(), asked.pipeline()));
        AggregateOnCluster.refuseChangeStreams(request.pipeline());
        return ShownView.reading(() -> overCollection(request, sent, verbosity, operation), view -> {
            AggregateRequest under = view.under(request, operation);
            return overCollection(under, Sent.command(under, operation), verbosity, operation);
        });
    }

    private RawDocument overCollection(
            AggregateRequest request, RawDocument sent, ExplainRequest.Verbosity verbosity, Operation operation) {
        Pipeline pipeline =
                Pipeline.optimized(request.pipeline(), Variables.of(request.let(), services.context(operation)));
        Namespace namespace = AggregateOnCluster.namespace(request);
        return services.retry().run(namespace, operation, routing -> {
            Target target = new GlobalIndexLookup(services, routing, operation).explain(pipeline, request.collation());
            Function<Optional<Pipeline.Split>, RawDocument> explain = split -> {
                RawBuilder command = Forward.without(sent, Set.of("pipeline", "cursor", "explain"));
                command.put(
                        "pipeline",
                        Stage.toBson(split.map(Pipeline.Split::shards)
                                .orElse(pipeline)
                                .stages()));
                RawDocument forShards = command.openDocument("cursor").close().build();
                Optional<String> whyBroadcast = target.whyBroadcast()
                        .or(() -> new JoinBroadcasts(services, namespace.database(), operation)
                                .firstReason(request.pipeline(), request.collation()));
                return replies.aggregate(
                        target,
                        whyBroadcast,
                        split,
                        ask(routing, target, forShards, verbosity, operation),
                        sent,
                        operation);
            };
            if (!pipeline.readsOthers()) {
                return explain.apply(
                        target.shards().size() > 1
                                ? Optional.of(routing.split(pipeline, request.collation()))
                                : Optional.empty());
            }
            return ColocatedJoins.attempt(
                            services, routing, request.pipeline(), operation, () -> explain.apply(Optional.empty()))
                    .or(() -> ColocatedJoins.onShardKey(
                            services,
                            routing,
                            pipeline,
                            request.collation(),
                            operation,
                            split -> explain.apply(Optional.of(split))))
                    .orElseGet(() -> explain.apply(Optional.of(routing.split(pipeline, request.collation()))));
        });
    }

    private static Explained explained(ExplainRequest request, RunContext context) {
        Fields fields = request.fields();
        RawDocument command = request.command();
        switch (String.valueOf(command.firstName())) {
            case "find" -> {
                FindRequest find = FindRequest.parse(fields);
                Filter filter = FilterParser.parseQuery(find.filter(), Variables.of(find.let(), context));
                return new Explained(
                        new Namespace(find.database(), find.collection()),
                        filter,
                        find.collation(),
                        find.sort().isEmpty() ? ExplainReply.Kind.READ : ExplainReply.Kind.SORTED,
                        FindOnCluster.body(find, filter, false, command).build(),
                        FindOnCluster.body(find, filter, true, command).build());
            }
            case "count" -> {
                CountRequest count = CountRequest.parse(fields);
                return new Explained(
                        new Namespace(count.database(), count.collection()),
                        FilterParser.parseQuery(count.query(), Variables.NONE),
                        count.collation(),
                        ExplainReply.Kind.READ,
                        CountOnCluster.body(count, false, command).build(),
                        CountOnCluster.body(count, true, command).build());
            }
            case "distinct" -> {
                DistinctRequest distinct = DistinctRequest.parse(fields);
                return whole(
                        distinct.database(),
                        distinct.collection(),
                        FilterParser.parseQuery(distinct.query(), Variables.NONE),
                        distinct.collation(),
                        ExplainReply.Kind.READ,
                        command);
            }
            case "update" -> {
                UpdateRequest update = UpdateRequest.parse(fields);
                RawDocument filter = update.statements().getFirst().filter();
                return whole(
                        update.database(),
                        update.collection(),
                        FilterParser.parseQuery(filter, Variables.of(update.let(), context)),
                        update.statements().getFirst().collation(),
                        ExplainReply.Kind.WRITE,
                        command);
            }
            case "delete" -> {
                DeleteRequest delete = DeleteRequest.parse(fields);
                RawDocument filter = delete.statements().getFirst().filter();
                return whole(
                        delete.database(),
                        delete.collection(),
                        FilterParser.parseQuery(filter, Variables.of(delete.let(), context)),
                        delete.statements().getFirst().collation(),
                        ExplainReply.Kind.WRITE,
                        command);
            }
            case "findAndModify", "findandmodify" -> {
                FindAndModifyRequest modify = FindAndModifyRequest.parse(fields);
                return whole(
                        modify.database(),
                        modify.collection(),
                        FilterParser.parseQuery(modify.query(), Variables.of(modify.let(), context)),
                        modify.collation(),
                        ExplainReply.Kind.WRITE,
                        command);
            }
            default ->
                throw COMMAND_NOT_FOUND.because("Explain failed due to unknown command: %s", command.firstName());
        }
    }

    private static Explained whole(
            String database,
            String collection,
            Filter filter,
            Optional<RawDocument> collation,
            ExplainReply.Kind kind,
            RawDocument command) {
        RawDocument body = Forward.without(command, Set.of()).build();
        return new Explained(new Namespace(database, collection), filter, collation, kind, body, body);
    }

    private RawDocument explain(Explained explained, ExplainRequest request, Routing routing, Operation operation) {
        Target target =
                new GlobalIndexLookup(services, routing, operation).explain(explained.filter(), explained.collation());
        RawDocument command = target.shards().size() > 1 ? explained.part() : explained.whole();
        List<RawDocument> answers = ask(routing, target, command, request.verbosity(), operation);
        return replies.command(explained.kind(), target, answers, request, operation);
    }

    private List<RawDocument> ask(
            Routing routing,
            Target target,
            RawDocument command,
            ExplainRequest.Verbosity verbosity,
            Operation operation) {
        operation.client().permit().check(routing.namespace());
        List<ShardRequest> requests = new ArrayList<>();
        target.shards().forEach(shard -> {
            RawBuilder explain =
                    new RawBuilder(command.size() + 256).put("explain", command).put("verbosity", verbosity.word());
            requests.add(
                    ShardRequest.read(shard, routing.addVersions(explain, shard).build()));
        });
        return services.gather().replies(operation.database(), requests, operation);
    }
}
