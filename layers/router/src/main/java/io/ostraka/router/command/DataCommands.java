package io.ostraka.router.command;

import io.ostraka.command.admin.CurrentOperations;
import io.ostraka.command.admin.MapReduceCommand;
import io.ostraka.command.admin.ProcessInfo;
import io.ostraka.command.dispatch.Command;
import io.ostraka.command.request.read.FileMd5Request;
import io.ostraka.command.session.Sessions;
import io.ostraka.command.spec.CrudSpecs;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.Operations;
import io.ostraka.core.placement.Namespace;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.run.FileMd5;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.gather.OtherRouters;
import io.ostraka.router.gather.RulesOfCluster;
import java.util.ArrayList;
import java.util.List;

/** The table of commands over data. */
public final class DataCommands {
    private DataCommands() {}

    public static List<Command<?>> of(
            ClusterServices services,
            ProcessInfo process,
            CurrentOperations current,
            Operations operations,
            OtherRouters others,
            Sessions sessions,
            RulesOfCluster settings) {
        RouterOperations routers = new RouterOperations(process.host(), current, operations, others);
        OutsideDocuments outside = new OutsideDocuments(services, current, routers, sessions, settings);
        ExplainOnCluster explain = new ExplainOnCluster(services, process);
        List<Command<?>> all = new ArrayList<>();
        CollectionCommands collections = new CollectionCommands(services);
        IndexCommands indexes = new IndexCommands(services);
        AggregateOnCluster aggregate =
                new AggregateOnCluster(services, outside, explain, new OutputOnCluster(services, collections, indexes));
        all.add(aggregate);
        all.addAll(new AnalyzerOnCluster(services, settings).commands(aggregate));
        all.add(new CheckMetadataOnCluster(services));
        all.add(new CountOnCluster(services, aggregate));
        all.add(new DistinctOnCluster(services, aggregate));
        all.add(explain);
        all.add(CrudSpecs.FILEMD5.handleRaw((request, operation) -> md5(request, aggregate, operation)));
        all.add(new FindAndModifyOnCluster(services));
        all.add(new FindOnCluster(services, aggregate));
        all.add(new MapReduceCommand(
                aggregate,
                (namespace, operation) ->
                        services.cache().latest(namespace, operation).isSharded()));
        all.addAll(new WriteCommands(services).all());
        all.addAll(collections.all());
        all.addAll(indexes.all());
        all.addAll(new ListCommands(services).all());
        all.add(new SnapshotCatalogOnCluster(services));
        all.add(new ListWritesOnCluster(services));
        all.addAll(new StatsCommands(services).all());
        all.addAll(new OperationsOnCluster(services, outside, operations, routers).all());
        return List.copyOf(all);
    }

    private static RawDocument md5(FileMd5Request request, AggregateOnCluster aggregate, Operation operation) {
        Namespace chunks = new Namespace(request.database(), request.collection());
        try (DocumentStream stream = aggregate.read(chunks, FileMd5.chunks(request.file()), operation)) {
            return FileMd5.of(stream);
        }
    }
}
